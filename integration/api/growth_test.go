package api

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The package comments of the packages without a page in the manual have the first sentence, and those in pkg/ both.
const (
	notForUsers = "This package is part of drey's implementation, and not meant for users."
	keepWorking = "Its exported names keep working."
)

// documentedImport matches the import declaration that opens a package's page.
var documentedImport = regexp.MustCompile(`(?m)^import "` + regexp.QuoteMeta(module) + `/?(.*)"\r?$`)

// userPackages returns the folders of the packages that are meant for users: those with a page in the manual.
// The root package is "drey", as in a feature.
func userPackages(t *testing.T) map[string]bool {
	t.Helper()
	pages, err := filepath.Glob("../../docs/reference/go/*.md")
	if err != nil {
		t.Fatal(err)
	}
	users := map[string]bool{"drey": true}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		m := documentedImport.FindSubmatch(text)
		if m == nil {
			t.Fatalf("%s does not say which package it documents: %v", page, err)
		}
		users[string(m[1])] = true
	}
	return users
}

// readReasons returns the features and the package patterns that testdata/reasons.txt gives a reason for.
func readReasons(t *testing.T) (features, patterns []string) {
	t.Helper()
	for _, line := range readFeatures(t, "reasons.txt") {
		feature, ok := withoutReason(line)
		if !ok {
			t.Errorf(`testdata/reasons.txt: %q needs a reason: write " # " and a sentence after it`, line)
		} else if pattern, ok := strings.CutPrefix(feature, "package "); ok {
			patterns = append(patterns, pattern)
		} else {
			features = append(features, feature)
		}
	}
	return features, patterns
}

// withoutReason splits "FEATURE # REASON", and reports whether the reason has at least three words.
func withoutReason(line string) (feature string, ok bool) {
	feature, reason, _ := strings.Cut(line, " # ")
	return strings.TrimSpace(feature), len(strings.Fields(reason)) >= 3
}

// packageOf returns the package that a feature belongs to.
func packageOf(feature string) string {
	dir, _, _ := strings.Cut(strings.Fields(feature)[1], ".")
	return dir
}

// growth returns the features that packages not meant for users have gained since the snapshot.
func growth(recorded []string, s *surface, users map[string]bool) []string {
	_, gained := difference(recorded, s.features, s.respell)
	// A type that moves and leaves an alias behind is no new feature, but it is a new name in its new package.
	names := map[string]bool{}
	for _, name := range qualifiedName.FindAllString(strings.Join(recorded, "\n"), -1) {
		names[name] = true
	}
	for _, feature := range s.features {
		if strings.HasPrefix(feature, "type ") && !names[qualifiedName.FindString(feature)] && !slices.Contains(gained, feature) {
			gained = append(gained, feature)
		}
	}
	return slices.DeleteFunc(gained, func(feature string) bool { return users[packageOf(feature)] })
}

// checkGrowth ends the test, before -update can write anything, if a package that is not meant for users has gained a
// feature without a reason. It returns the features that belong in go.txt: reasons.txt is the snapshot of the others.
func checkGrowth(t *testing.T, s *surface) []string {
	t.Helper()
	recorded := readFeatures(t, "go.txt")
	explained, _ := readReasons(t)
	gained := growth(recorded, s, userPackages(t))
	if _, unexplained := difference(explained, gained, s.respell); len(unexplained) > 0 {
		t.Errorf("these features are new in packages that are not meant for users, and every later release would have to keep "+
			"them. Unexport them or move them under internal/. If neither is possible, add each to testdata/reasons.txt, "+
			"followed by \" # \" and the reason; -update doesn't add them:\n\t%s", strings.Join(unexplained, "\n\t"))
	}
	removed, _ := difference(explained, s.features, s.respell)
	checkRemoved(t, removed)
	if t.Failed() {
		t.FailNow()
	}
	_, added := difference(recorded, gained, s.respell)
	return slices.DeleteFunc(slices.Clone(s.features), func(feature string) bool { return slices.Contains(added, feature) })
}

// importablePackages returns the package comment of each package that another module can import, by folder. It reads
// the files, because go list omits the packages of other platforms.
func importablePackages(root string) (map[string]string, error) {
	comments := map[string]string{}
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		name, full := entry.Name(), filepath.Join(root, path)
		if entry.IsDir() {
			_, err := os.Stat(filepath.Join(full, "go.mod"))
			if err == nil || name == "internal" || name == "testdata" || name[0] == '.' || name[0] == '_' {
				return fs.SkipDir
			}
		}
		if entry.IsDir() || path == name || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), full, nil, parser.PackageClauseOnly|parser.ParseComments)
		if err == nil && file.Name.Name != "main" {
			comments[strings.TrimSuffix(path, "/"+name)] += strings.Join(strings.Fields(file.Doc.Text()), " ")
		}
		return err
	})
	return comments, err
}

// packageProblem says what is wrong with an importable package, or returns "". released are the packages of the
// snapshot, and patterns those of reasons.txt.
func packageProblem(dir, comment string, users, released map[string]bool, patterns []string) string {
	notice := notForUsers
	if strings.HasPrefix(dir+"/", "pkg/") {
		notice += " " + keepWorking
	}
	switch {
	case users[dir] && strings.Contains(comment, notForUsers):
		return "it has a page in the manual, but its comment says that it is not meant for users"
	case users[dir]:
		return ""
	case slices.ContainsFunc(patterns, func(p string) bool {
		tree, ok := strings.CutSuffix(p, "/...")
		return ok && strings.HasPrefix(dir+"/", tree+"/")
	}):
		return ""
	case !released[dir] && !slices.Contains(patterns, dir):
		return "other modules can import this new package. Move it under internal/; or, if users need it, give it a page in " +
			"integration/reference; or add \"package " + dir + " # REASON\" to testdata/reasons.txt"
	case !strings.Contains(comment, notice):
		return "it has no page in the manual, so its package comment must say: " + notice
	}
	return ""
}

// TestPackages: a package outside internal/ is meant for users and has a page, or says that it is not, and is old or has
// a reason to be there.
func TestPackages(t *testing.T) {
	comments, err := importablePackages("../..")
	if err != nil {
		t.Fatal(err)
	}
	released := map[string]bool{}
	for _, feature := range readFeatures(t, "go.txt") {
		released[packageOf(feature)] = true
	}
	users := userPackages(t)
	_, patterns := readReasons(t)
	for _, dir := range slices.Sorted(maps.Keys(comments)) {
		if problem := packageProblem(dir, comments[dir], users, released, patterns); problem != "" {
			t.Errorf("%s: %s", dir, problem)
		}
	}
	for dir := range users {
		if _, ok := comments[dir]; !ok && dir != "drey" {
			t.Errorf("%s has a page in the manual, but was not found", dir)
		}
	}
}

// TestGrowthIsFound plants new names in a package without a page, and in one with a page.
func TestGrowthIsFound(t *testing.T) {
	const before = "type T struct{ X int }; func F() {}"
	recorded := surfaceOf(t, before).features
	for after, want := range map[string]string{
		before:                        "",
		before + "; func g() {}":      "",
		before + "; func G() {}":      "func pkg/p.G func()",
		before + "; const C = 1":      "const pkg/p.C untyped int",
		before + "; func (T) M() {}":  "method pkg/p.T.M func()",
		before + "; type U = T":       "alias pkg/p.U = pkg/p.T",
		"type T struct{ X, Y int }":   "field pkg/p.T.Y int",
		"type U struct{}; type T = U": "type pkg/p.U struct",
	} {
		s := surfaceOf(t, after)
		if got := growth(recorded, s, nil); want == "" && len(got) > 0 || want != "" && !slices.Contains(got, want) {
			t.Errorf("%s: gained %q, want %q", after, got, want)
		}
		if got := growth(recorded, s, map[string]bool{"pkg/p": true}); len(got) > 0 {
			t.Errorf("%s: a package for users needs a reason for %q", after, got)
		}
	}
	for line, want := range map[string]bool{"func pkg/p.G func()": false, "func pkg/p.G func() # new": false,
		"func pkg/p.G func() # workers call it": true} {
		if feature, ok := withoutReason(line); ok != want || feature != "func pkg/p.G func()" {
			t.Errorf("%s is read as %q, with a reason: %t", line, feature, ok)
		}
	}
}

// TestNewPackagesAreFound plants packages with and without a page, a reason and the comment.
func TestNewPackagesAreFound(t *testing.T) {
	const notice = notForUsers + " " + keepWorking
	users, released := map[string]bool{"pkg/dist": true}, map[string]bool{"pkg/dist": true, "pkg/store": true}
	for _, c := range []struct{ dir, comment, want string }{
		{"pkg/dist", "", ""},
		{"pkg/dist", notice, "has a page"},
		{"pkg/dist/tables", notice, "new package"},
		{"pkg/store", notice, ""},
		{"pkg/store", notForUsers, "must say"},
		{"wire", notice, "new package"},
		{"docs", notForUsers, ""},
		{"docs", "", "must say"},
		{"docs/more", notForUsers, "new package"},
		{"bench/recipe", "", ""},
		{"benchmarks", "", "new package"},
	} {
		got := packageProblem(c.dir, c.comment, users, released, []string{"docs", "bench/..."})
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s with the comment %q: %q, want %q", c.dir, c.comment, got, c.want)
		}
	}
}
