package lint

import (
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestDigestIsComplete checks that the version's digest has every source file of its folders, and no test. Two builds
// that differed only in a missing file would refuse to resume each other's runs.
func TestDigestIsComplete(t *testing.T) {
	for _, folder := range []string{"pkg", "internal"} {
		cmd := exec.Command("go", "list", "-f", `{{join .EmbedFiles " "}}`, "./"+folder)
		cmd.Dir = root
		out, err := cmd.Output()
		embedded := strings.Fields(string(out))
		if err != nil || len(embedded) == 0 {
			t.Fatal(folder, err)
		}
		dirs := map[string]bool{}
		for _, name := range embedded {
			dirs[path.Dir(name)] = true
		}
		for dir := range dirs {
			names, _ := filepath.Glob(filepath.Join(root, folder, dir, "*.go"))
			for _, name := range names {
				if name = path.Join(dir, filepath.Base(name)); slices.Contains(embedded, name) == strings.HasSuffix(name, "_test.go") {
					t.Errorf("correct the go:embed patterns of package %s for %s", folder, name)
				}
			}
		}
	}
}
