package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
)

// TestDifferences compares drey with scripts that change its arguments or its output.
func TestDifferences(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("skipped: the changed builds are scripts of a Unix shell")
	}
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	defer executable.Remove()
	t.Chdir("../..")
	t.Setenv("DREY", drey)
	for _, c := range []struct{ name, script, prints string }{
		{"nothing", `"$DREY" "$@"`, "same    nuts-dense\n"},
		{"draws", `"$DREY" "$@" --target-accept 0.91`, "gives\nwarmup: "},
		{"warnings", `"$DREY" "$@" >/dev/null; echo '{"advice": ["A new warning."]}'`, "\nA new warning.\n"},
		{"route", `"$DREY" $(echo "$@" | sed 's/metric dense/metric unit/')`, `its metric is "unit", not "dense"`},
		{"no summary", `"$DREY" "$@" >/dev/null; echo '{}'`, "printed no summary"},
	} {
		t.Run(c.name, func(t *testing.T) {
			changed := filepath.Join(t.TempDir(), "changed")
			if err := os.WriteFile(changed, []byte("#!/bin/sh\n"+c.script), 0o755); err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			err := run(&out, []string{drey, changed, "nuts-dense"})
			if (err == nil) != (c.name == "nothing") || !strings.Contains(out.String(), c.prints) {
				t.Errorf("error %v after\n%s\nwant %q", err, &out, c.prints)
			}
		})
	}
}
