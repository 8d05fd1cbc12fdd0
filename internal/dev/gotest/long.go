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

// longTests is the content of long.txt.
type longTests []longTest

// parseLong reads the format that long.txt describes.
func parseLong(text string) (longTests, error) {
	var tests longTests
	dir := ""
	for i, line := range strings.Split(text, "\n") {
		switch words := strings.Fields(line); {
		case len(words) == 0 || strings.HasPrefix(words[0], "#"):
		case len(words) == 2 && words[0] == "package":
			dir = words[1]
		case len(words) == 2 && dir != "" && (words[0] == "moved" || words[0] == "reduced"):
			tests = append(tests, longTest{dir, words[1], words[0] == "reduced"})
		default:
			return nil, fmt.Errorf(`long.txt:%d: want "package DIR", and then "moved TEST" or "reduced TEST"`, i+1)
		}
	}
	return tests, nil
}

// arguments returns what go test needs to run a suite, which is a value of require.SuiteVariable.
func (l longTests) arguments(suite string) ([]string, error) {
	switch suite {
	case "":
		return nil, nil
	case require.QuickSuite:
		return []string{"-skip", l.moved().pattern()}, nil
	case require.LongSuite:
		var dirs []string
		for _, t := range l {
			dirs = append(dirs, "./"+t.dir)
		}
		return append([]string{"-run", l.pattern()}, slices.Compact(dirs)...), nil
	}
	return nil, fmt.Errorf("%s=%s: want %s or %s", require.SuiteVariable, suite, require.QuickSuite, require.LongSuite)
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
