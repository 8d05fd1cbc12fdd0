package lint

import (
	"flag"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the patterns of the embedded sources")

// TestEmbedPatterns checks the patterns by which drey embeds its own sources. After files or folders have been added, moved
// or deleted, -update rewrites them; that works while they keep the root package from compiling.
func TestEmbedPatterns(t *testing.T) {
	var inPkg, inInternal, carried []string
	for file := range digestFiles(t) {
		if rest, ok := strings.CutPrefix(file, "pkg/"); ok {
			inPkg = append(inPkg, patternOf(rest))
		} else {
			inInternal = append(inInternal, patternOf(file))
		}
	}
	// The patterns of drey.Source go by depth, so that most new packages need none.
	for file := range sourcesIn(t, importedBy(t, ".", "./pkg/...", "./cmd/drey")) {
		if folder := path.Dir(file); within(folder, "internal") {
			carried = append(carried, patternOf("internal"+strings.Repeat("/*", strings.Count(folder, "/"))+"/"+path.Base(file)))
		}
	}
	checkPatterns(t, "pkg/source.go", "", inPkg)
	checkPatterns(t, "version.go", "internal/", inInternal)
	checkPatterns(t, "source.go", "internal/", carried)
}

// patternOf returns a pattern that matches a source file and no test, so that editing a test rebuilds nothing. A pattern
// can't exclude a suffix, so it names the last letter in which the file's name differs from _test.go.
func patternOf(file string) string {
	folder, name := path.Split(file)
	for _, pattern := range []string{"*.s", "*[^t].go", "*[^s]t.go", "*[^e]st.go", "*[^t]est.go", "*[^_]test.go"} {
		if matches, _ := path.Match(pattern, name); matches {
			return folder + pattern
		}
	}
	return file
}

// checkPatterns compares the lines of a file that embed Go and assembly sources under a prefix with the wanted patterns.
// Those lines are adjacent, and there is one for each folder.
func checkPatterns(t *testing.T, file, prefix string, patterns []string) {
	byFolder := map[string][]string{}
	for _, pattern := range slices.Compact(slices.Sorted(slices.Values(patterns))) {
		byFolder[path.Dir(pattern)] = append(byFolder[path.Dir(pattern)], pattern)
	}
	var want strings.Builder
	for _, folder := range slices.Sorted(maps.Keys(byFolder)) {
		want.WriteString("//go:embed " + strings.Join(byFolder[folder], " ") + "\n")
	}
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	at := regexp.MustCompile(`(?m)(^//go:embed( ` + prefix + `\S*\.(go|s))+\n)+`).FindIndex(text)
	switch {
	case at == nil:
		t.Errorf("%s embeds no sources under %q", file, prefix)
	case string(text[at[0]:at[1]]) == want.String():
	case *update:
		if err := os.WriteFile(filepath.Join(root, file), slices.Concat(text[:at[0]], []byte(want.String()), text[at[1]:]), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("the embed patterns of %s are out of date: go test ./internal/dev/lint -run TestEmbedPatterns -update", file)
	}
}
