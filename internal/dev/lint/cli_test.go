package lint

import (
	"bytes"
	"strings"
	"testing"
)

// maxCLILines limits internal/cli without its tests. A command parses flags, calls one function and prints; whatever
// computes belongs to internal/analysis or internal/view, where the Go library can call it too (ADR 0056).
const maxCLILines = 9000

func TestCLISize(t *testing.T) {
	n := 0
	for _, f := range files(t) {
		if f.isGo() && !f.isTest() && within(f.folder(), "internal/cli") {
			n += bytes.Count(f.text, []byte("\n"))
		}
	}
	if n >= maxCLILines {
		t.Errorf("internal/cli has %d lines, want fewer than %d", n, maxCLILines)
	}
}

// TestCLIImporters: only the programs, drey.Main and the integration tests import the command line. Unlike
// TestImportDirection it looks at single files, including tests.
func TestCLIImporters(t *testing.T) {
	const mainFile = "commandline.go" // implements drey.Main
	for _, f := range files(t) {
		allowed := f.path == mainFile || withinAny(f.folder(), []string{"cmd", "bench/cmd/slowworker", "internal/cli", "integration"})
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
