package library

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
)

const testSuffix = "_test.go"

// patternFor returns a pattern that matches a file's name, and no test's.
func patternFor(name string) string {
	for _, pattern := range []string{"*[^t].go", "*[^s]t.go", "*[^e]st.go", "*[^t]est.go", "*[^_]test.go"} {
		if matches, _ := path.Match(pattern, name); matches {
			return pattern
		}
	}
	return name
}

func TestSourceHasNoTests(t *testing.T) {
	err := fs.WalkDir(drey.Source(), ".", func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, testSuffix) || path.Base(name) == "testdata" {
			t.Errorf("source.go embeds %s, so editing a test rebuilds drey: narrow the pattern", name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestSourceIsComplete: the embedded source has every file that the public packages and the command are built from, on any platform.
func TestSourceIsComplete(t *testing.T) {
	const module = "github.com/drey-sampler/drey"
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,GoFiles,CgoFiles,IgnoredGoFiles,SFiles,CFiles,HFiles,IgnoredOtherFiles,EmbedFiles", ".", "./pkg/...", "./cmd/drey")
	list.Dir = "../.."
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for packages := json.NewDecoder(strings.NewReader(string(out))); packages.More(); {
		var p struct {
			ImportPath                                                                               string
			GoFiles, CgoFiles, IgnoredGoFiles, SFiles, CFiles, HFiles, IgnoredOtherFiles, EmbedFiles []string
		}
		if err := packages.Decode(&p); err != nil {
			t.Fatal(err)
		}
		dir, ours := strings.CutPrefix(p.ImportPath+"/", module+"/")
		if !ours {
			continue
		}
		for _, file := range slices.Concat(p.GoFiles, p.CgoFiles, p.IgnoredGoFiles, p.SFiles, p.CFiles, p.HFiles, p.IgnoredOtherFiles, p.EmbedFiles) {
			if strings.HasSuffix(file, testSuffix) { // of another platform
				continue
			}
			checked++
			if _, err := fs.Stat(drey.Source(), path.Join(dir, file)); err != nil {
				t.Errorf("%s is not embedded: add this line to source.go:\n//go:embed %s", dir+file, dir+patternFor(file))
			}
		}
	}
	if checked < 500 {
		t.Errorf("go list named only %d files", checked)
	}
}
