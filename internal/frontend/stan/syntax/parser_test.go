package syntax

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestX(t *testing.T) {
	out, _ := exec.Command("find", os.Getenv("STANDIR"), "-name", "*.stan").Output()
	files := strings.Fields(string(out))
	bad := 0
	for _, f := range files {
		b, _ := os.ReadFile(f)
		_, _, err := Parse(string(b), func(name string) (string, error) {
			for _, dir := range []string{filepath.Dir(f), "/w/stan/stanc3/test/integration/included", "/w/stan/stanc3/test/integration/downstream/rstanarm/model"} {
				if b, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
					return string(b), nil
				}
			}
			return "", os.ErrNotExist
		})
		if (err != nil) != (os.Getenv("BAD") != "") {
			bad++
			t.Logf("%s: %v", strings.TrimPrefix(f, "/w/stan/"), err)
		}
	}
	t.Logf("%d of %d", bad, len(files))
}
