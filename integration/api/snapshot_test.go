package api

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "add new features to the snapshots")

// readFeatures returns the lines of a file in testdata, without comments and empty lines.
func readFeatures(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	var features []string
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			features = append(features, line)
		}
	}
	return features
}

// difference returns the recorded features that are gone and the current ones that are not recorded.
// respell rewrites a recorded feature as the current code would spell it.
func difference(recorded, current []string, respell func(string) string) (removed, added []string) {
	present, known := map[string]bool{}, map[string]bool{}
	for _, feature := range current {
		present[respell(feature)] = true
	}
	for _, feature := range recorded {
		known[respell(feature)] = true
		if !present[respell(feature)] {
			removed = append(removed, feature)
		}
	}
	for _, feature := range current {
		// Every name of a type respells to the same text, so an alias needs a line of its own.
		if !known[respell(feature)] || strings.HasPrefix(feature, "alias ") && !slices.Contains(recorded, feature) {
			added = append(added, feature)
		}
	}
	return removed, added
}

// checkSnapshot compares the current features with the snapshot of that name.
func checkSnapshot(t *testing.T, name string, current []string, respell func(string) string) {
	t.Helper()
	recorded := readFeatures(t, name)
	removed, added := difference(recorded, current, respell)
	for _, feature := range removed {
		t.Errorf("incompatible change: released programs may use this, and it is gone or has changed:\n\t%s", feature)
	}
	if len(added) == 0 {
		return
	}
	if !*update {
		t.Fatalf("testdata/%s lacks these new features. If they are meant to be public, run "+
			"go test ./integration/api -update:\n\t%s", name, strings.Join(added, "\n\t"))
	}
	all := slices.Concat(recorded, added)
	slices.SortFunc(all, func(a, b string) int { return strings.Compare(sortKey(a), sortKey(b)) })
	text := strings.Join(slices.Compact(all), "\n") + "\n"
	if err := os.WriteFile(filepath.Join("testdata", name), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// sortKey moves the kind of a feature to the end, so that a type's fields and methods stay together.
func sortKey(feature string) string {
	kind, rest, _ := strings.Cut(feature, " ")
	return rest + " " + kind
}
