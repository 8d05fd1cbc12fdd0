package lint

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// maxLines is the length at which a Go file must be split.
const maxLines = 700

func TestFileLength(t *testing.T) {
	for _, f := range files(t) {
		if n := bytes.Count(f.text, []byte("\n")); f.isGo() && n > maxLines {
			t.Errorf("%s has %d lines, more than %d: split it", f.path, n, maxLines)
		}
	}
}

// unwanted lists patterns that no file in the tree may contain. The patterns do not match themselves.
var unwanted = []struct {
	pattern *regexp.Regexp
	what    string
}{
	{regexp.MustCompile(`\b(TO[D]O|FIX[M]E)\b`), "work left to do"},
	{regexp.MustCompile(`(^|[^\w.~})*])/(work|tmp|home|root|Users)(/\w|["'` + "`" + `\s]|$)`), "a path of one machine"},
}

func TestUnwantedText(t *testing.T) {
	for _, f := range files(t) {
		if f.inTestdata() {
			continue
		}
		for i, line := range strings.Split(string(f.text), "\n") {
			for _, u := range unwanted {
				if m := u.pattern.FindString(line); m != "" {
					t.Errorf("%s:%d: %q: %s", f.path, i+1, m, u.what)
				}
			}
		}
	}
}

// targets are the Make targets that people and CI rely on.
var targets = strings.Fields(`help run build test test-short race lint generate verify-generate golden fuzz sbc accuracy
	same-draws bench bench-suite bench-compare test-xla`)

func TestMakefile(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		t.Fatal(err)
	}
	everyday := regexp.MustCompile(`(?m)^EVERYDAY = (.+)$`).FindSubmatch(text)
	if everyday == nil {
		t.Fatal("the Makefile does not set EVERYDAY, the targets that make help lists first")
	}
	for _, name := range append(strings.Fields(string(everyday[1])), targets...) {
		if !regexp.MustCompile(`(?m)^` + name + `:.*## `).Match(text) {
			t.Errorf("the Makefile has no target %s with a description for make help", name)
		}
	}
}
