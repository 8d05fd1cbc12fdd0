package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestSuiteArguments(t *testing.T) {
	long, err := parseLong("# a comment\npackage a\n\tmoved TestA/x_(1|g)\n\treduced TestB\n\npackage b/c\n\tmoved TestC\npackage b\n\tmoved all\npackage d\n\tseparate all\n")
	if err != nil {
		t.Fatal(err)
	}
	list := func() ([]string, error) { return []string{".", "./a", "./b", "./b/c", "./d"}, nil }
	const skip = `^TestA$/^x_\(1\|g\)$|^TestC$`
	for _, c := range []struct {
		suite, args string
		want        [][]string
	}{
		{"", "./...", [][]string{{"./..."}}},
		{"quick", "-v ./... -short", [][]string{{"-skip", skip, "-v", ".", "./a", "./b/c", "-short"}}},
		{"quick", "./b", [][]string{{"-skip", skip, "./b"}}},
		{"long", "-v", [][]string{{"-run", `^TestA$/^x_\(1\|g\)$|^TestB$|^TestC$`, "./a", "./b/c", "-v"}, {"./b", "-v"}}},
	} {
		if got, err := long.commands(c.suite, strings.Fields(c.args), list); err != nil || !slices.EqualFunc(got, c.want, slices.Equal) {
			t.Errorf("suite %q with %s: got %q, %v, want %q", c.suite, c.args, got, err, c.want)
		}
	}
	some, rest := long.within([]string{"-v", "./b/c"})
	if got, _ := some.commands("long", rest, list); !slices.EqualFunc(got, [][]string{{"-run", "^TestC$", "./b/c", "-v"}, {"./b", "-v"}}, slices.Equal) {
		t.Errorf("the cases of one package: got %q", got)
	}
	if _, err := long.commands("slow", nil, list); err == nil {
		t.Error("an unknown suite is accepted")
	}
	got := long.tests.missing(map[string]bool{"TestA": true, "TestB": true, "TestC": true})
	if want := []string{"TestA/x_(1|g)"}; !slices.Equal(got, want) {
		t.Errorf("missing are %q, want %q", got, want)
	}
	for _, text := range []string{"moved TestA", "package a\nmoved TestA/two words", "package a\nskip TestA"} {
		if _, err := parseLong(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

// TestLongNamesAreUnique checks that each test of long.txt is declared in its package and in no other. go test applies
// one pattern to all packages, so a second test of that name would be left out of make test, and never run.
func TestLongNamesAreUnique(t *testing.T) {
	long, err := parseLong(longText)
	if err != nil {
		t.Fatal(err)
	}
	declared := testFunctions(t, os.DirFS("../../.."))
	for _, test := range long.tests {
		function, _, _ := strings.Cut(test.name, "/")
		if dirs := declared[function]; !slices.Equal(dirs, []string{test.dir}) {
			t.Errorf("%s is declared in %q, want only %s: rename one, or update long.txt", function, dirs, test.dir)
		}
	}
}

// TestListPackages checks that the directories are spelled as longTests.dirs spells them.
func TestListPackages(t *testing.T) {
	t.Chdir("../../..")
	listed, err := listPackages()
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{".", "./deploy/helm", "./integration/exact", "./internal/dev/gotest"} {
		if !slices.Contains(listed, dir) {
			t.Errorf("%s is not among %q", dir, listed)
		}
	}
}

// testFunctions returns the directories that declare each test function.
func testFunctions(t *testing.T, root fs.FS) map[string][]string {
	t.Helper()
	declaration := regexp.MustCompile(`\nfunc ((?:Test|Fuzz)\w*)\(`)
	declared := map[string][]string{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && name != "." { // go test ignores hidden directories and other modules
			if _, err := fs.Stat(root, name+"/go.mod"); err == nil || entry.Name()[0] == '.' {
				return fs.SkipDir
			}
		}
		if !strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(root, name)
		for _, m := range declaration.FindAllSubmatch(text, -1) {
			declared[string(m[1])] = append(declared[string(m[1])], path.Dir(name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return declared
}
