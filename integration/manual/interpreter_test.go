package manual

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
)

// interpreter runs the code of a language.
type interpreter struct {
	language string
	programs []string // the first that has what a page needs is taken
	mark     string   // a statement that prints the mark between blocks
	missing  string   // what it says where a package is not installed
}

var interpreters = []interpreter{
	{"python", append(strings.Fields(os.Getenv("PYTHON")), "python3"), "print('\\f', flush=True)\n", "ModuleNotFoundError"},
	{"r", []string{"Rscript"}, "cat('\\f\\n')\n", "there is no package called"},
}

// program runs the blocks of a page that are in a language, as one program, and compares what they print with the blocks that follow them.
func (s *shell) program(t *testing.T, p page, in interpreter) {
	var source strings.Builder
	var want []string
	var lines []int
	for i, b := range p.blocks {
		if b.language == in.language {
			source.WriteString(b.text + in.mark)
			want, lines = append(want, "…\n"), append(lines, b.line)
			if i+1 < len(p.blocks) && p.blocks[i+1].language == "output" {
				want[len(want)-1] = p.blocks[i+1].text
			}
		}
	}
	file := filepath.Join(s.dir, "page."+in.language)
	if err := os.WriteFile(file, []byte(source.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	reason := "no " + in.language
	for _, name := range in.programs {
		if path, err := exec.LookPath(name); err != nil {
			continue
		} else if out, messages := s.run(path + " " + file); strings.Contains(messages, in.missing) {
			reason = messages[strings.Index(messages, in.missing):]
			continue
		} else {
			parts := strings.Split(out, "\f\n")
			for i, w := range want {
				if i+1 >= len(parts) {
					t.Errorf("%s: the %s code fails in the block of line %d\n%s", p.path, in.language, lines[i], messages)
					return
				} else if !matches(w, parts[i]) {
					t.Errorf("%s:%d: the %s code prints\n%s", p.path, lines[i], in.language, parts[i])
				}
			}
			return
		}
	}
	require.Skip(t, in.language, in.language+" code of "+p.path+": "+reason)
}
