package lint

import (
	"bytes"
	"strings"
	"testing"
)

// TestCLIImporters: only the programs, drey.Main and the integration tests import the command line. Unlike
// TestImportDirection it looks at single files, including tests.
func TestCLIImporters(t *testing.T) {
	const mainFile = "commandline.go" // implements drey.Main
	for _, f := range files(t) {
		allowed := f.path == mainFile || withinAny(f.folder(), []string{"cmd", "bench/cmd", "internal/cli", "integration"})
		if allowed || !f.isGo() || !bytes.Contains(f.text, []byte("internal/cli")) {
			continue
		}
		_, syntax := f.parse(t)
		for _, spec := range syntax.Imports {
			if path := local(strings.Trim(spec.Path.Value, `"`)); within(path, "internal/cli") {
				t.Errorf("%s imports %s, which is for cmd/ and %s only", f.path, path, mainFile)
			}
		}
	}
}
