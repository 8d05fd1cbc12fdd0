package cli_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/cli"
)

// TestLongMessages checks that messages stay readable for names and numbers of any length and count.
func TestLongMessages(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	var names, zeros strings.Builder
	names.WriteString("y,sigma")
	zeros.WriteString("1,1")
	for i := range 100_000 {
		fmt.Fprintf(&names, ",c%d", i)
		zeros.WriteString(",0")
	}
	wide := names.String() + "\n" + zeros.String() + "\n"
	for name, text := range map[string]string{
		"name.json":   `{"y": [1], "sigma": [1], "` + long + `": 1}`,
		"value.json":  `{"y": ["` + long + `"], "sigma": [1]}`,
		"number.json": `{"y": [` + strings.Repeat("9", 1<<20) + `], "sigma": [1]}`,
		"syntax.json": `{"y": [` + long,
		"name.csv":    "y,sigma," + long + "\n1,1,1\n",
		"value.csv":   "y,sigma\n1," + long + "\n",
		"wide.csv":    wide,
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			var out, errs bytes.Buffer
			program().Run(t.Context(), []string{"check", "schools", "--data", path}, cli.Streams{Out: &out, Err: &errs})
			text := out.String() + errs.String()
			if n := len(text); n == 0 || n > 4000 {
				t.Errorf("a message of %d bytes: %.300s", n, text)
			}
			t.Logf("%.600s", text)
		})
	}
	for _, line := range [][]string{{"run", long}, {"run", "schools", "--chains", long}, {"run", "schools", "--" + long}, {"run", "schools", "--save", long}, {"summary", long[:200]}} {
		var out, errs bytes.Buffer
		program().Run(t.Context(), line, cli.Streams{Out: &out, Err: &errs})
		if n := errs.Len(); n == 0 || n > 4000 {
			t.Errorf("%.40s: a message of %d bytes: %.300s", strings.Join(line, " "), n, errs.String())
		}
	}
}
