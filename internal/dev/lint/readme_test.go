package lint

import (
	"regexp"
	"strings"
	"testing"
)

// TestReadme checks that the Go code in README.md appears in package drey's Example, which is compiled and run, in its
// package comment, or in the module that drey init writes.
func TestReadme(t *testing.T) {
	const module = "internal/cli/skeleton/main.go.txt"
	sources := map[string]string{}
	for _, f := range files(t) {
		if f.path == "README.md" {
			sources[f.path] = string(f.text)
		} else if f.path == "example_test.go" || f.path == "drey.go" || f.path == module {
			sources[f.path] = flush(strings.ReplaceAll(string(f.text), "NAME", "shop"))
		}
	}
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(sources["README.md"], -1)
	if len(blocks) == 0 {
		t.Error("README.md has no Go code")
	}
	for _, b := range blocks {
		code := flush(b[1])
		if !strings.Contains(sources["example_test.go"], code) && !strings.Contains(sources["drey.go"], code) && !strings.Contains(sources[module], code) {
			t.Errorf("this code of README.md is in none of example_test.go, the comment of drey.go and %s:\n%s", module, b[1])
		}
	}
}

// flush strips leading indentation and comment markers from each line.
func flush(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimLeft(line, "/\t ")
	}
	return strings.Join(lines, "\n")
}
