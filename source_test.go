package drey_test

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

// TestSourceIsComplete: the embedded source has every file that the public packages and the command are built from, on any platform.
func TestSourceIsComplete(t *testing.T) {
	const module = "github.com/drey-sampler/drey"
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,GoFiles,CgoFiles,IgnoredGoFiles,SFiles,CFiles,HFiles,IgnoredOtherFiles,EmbedFiles", ".", "./pkg/...", "./cmd/drey")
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
			checked++
			if _, err := fs.Stat(drey.Source(), path.Join(dir, file)); err != nil {
				t.Errorf("source.go needs a pattern for %s", path.Join(dir, file))
			}
		}
	}
	if checked < 500 {
		t.Errorf("go list named only %d files", checked)
	}
}
