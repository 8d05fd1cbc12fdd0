package main

import (
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/require"
)

//go:embed long.txt
var longText string

// longTest is a test or subtest that make test-long runs.
type longTest struct {
	dir, name string
	reduced   bool // make test runs it too, with fewer cases or draws
}

// allTests is the name that stands for a whole package. make test then doesn't compile its tests either.
const allTests = "all"

type longTests []longTest

// longList is the content of long.txt.
type longList struct {
	tests    longTests
	packages []string // those moved whole, as arguments of go test
	separate []string // those that neither suite runs
}

// parseLong reads the format that long.txt describes.
func parseLong(text string) (longList, error) {
	var l longList
	dir := ""
	for i, line := range strings.Split(text, "\n") {
		switch words := strings.Fields(line); {
		case len(words) == 0 || strings.HasPrefix(words[0], "#"):
		case len(words) == 2 && words[0] == "package":
			dir = words[1]
		case dir != "" && slices.Equal(words, []string{"moved", allTests}):
			l.packages = append(l.packages, "./"+dir)
		case dir != "" && slices.Equal(words, []string{"separate", allTests}):
			l.separate = append(l.separate, "./"+dir)
		case len(words) == 2 && dir != "" && (words[0] == "moved" || words[0] == "reduced"):
			l.tests = append(l.tests, longTest{dir, words[1], words[0] == "reduced"})
		default:
			return longList{}, fmt.Errorf(`long.txt:%d: want "package DIR", and then "moved TEST" or "reduced TEST"`, i+1)
		}
	}
	return l, nil
}

// within returns the list with the cases of only those packages that args names, if it names any, and the other arguments.
// The packages that are moved whole stay, since make test runs nothing of them.
func (l longList) within(args []string) (longList, []string) {
	isPackage := func(arg string) bool { return strings.HasPrefix(arg, "./") }
	if slices.ContainsFunc(args, isPackage) {
		l.tests = slices.DeleteFunc(slices.Clone(l.tests), func(t longTest) bool { return !slices.Contains(args, "./"+t.dir) })
	}
	return l, slices.DeleteFunc(slices.Clone(args), isPackage)
}

// commands returns the arguments of each go test that a suite needs. suite is a value of require.SuiteVariable, args are
// the caller's arguments, and list returns the directories that ./... stands for.
func (l longList) commands(suite string, args []string, list func() ([]string, error)) ([][]string, error) {
	switch suite {
	case "":
		return [][]string{args}, nil
	case require.QuickSuite:
		if i := slices.Index(args, "./..."); i >= 0 {
			dirs, err := list()
			if err != nil {
				return nil, err
			}
			omitted := slices.Concat(l.packages, l.separate)
			dirs = slices.DeleteFunc(dirs, func(dir string) bool { return slices.Contains(omitted, dir) })
			args = slices.Concat(args[:i], dirs, args[i+1:])
		}
		return [][]string{append([]string{"-skip", l.tests.moved().pattern()}, args...)}, nil
	case require.LongSuite: // one -run applies to all packages
		commands := [][]string{slices.Concat([]string{"-run", l.tests.pattern()}, l.tests.dirs(), args)}
		if len(l.packages) > 0 {
			commands = append(commands, slices.Concat(l.packages, args))
		}
		return commands, nil
	}
	return nil, fmt.Errorf("%s=%s: want %s or %s", require.SuiteVariable, suite, require.QuickSuite, require.LongSuite)
}

// dirs returns the packages, as arguments of go test.
func (l longTests) dirs() (dirs []string) {
	for _, t := range l {
		dirs = append(dirs, "./"+t.dir)
	}
	return slices.Compact(dirs)
}

// moved returns the tests that make test leaves out.
func (l longTests) moved() longTests {
	return slices.DeleteFunc(slices.Clone(l), func(t longTest) bool { return t.reduced })
}

// pattern returns the argument of -run or -skip that matches exactly these tests. go test splits it at | and then at /.
func (l longTests) pattern() string {
	alternatives := make([]string, len(l))
	for i, t := range l {
		alternatives[i] = "^" + strings.ReplaceAll(regexp.QuoteMeta(t.name), "/", "$/^") + "$"
	}
	return strings.Join(alternatives, "|")
}

// missing returns the names that did not run. A test that was renamed would otherwise return to make test unnoticed.
func (l longTests) missing(ran map[string]bool) (names []string) {
	for _, t := range l {
		if !ran[t.name] {
			names = append(names, t.name)
		}
	}
	return names
}
