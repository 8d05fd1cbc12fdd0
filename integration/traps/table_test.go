package main

import (
	"strings"
	"testing"
)

func TestTable(t *testing.T) {
	text := table([]row{
		{target{name: "a", kind: neck}, tally{7, 2, 1, 3, 4}, tally{10, 0, 0, 0, 0}},
		{target{name: "b", kind: neck}, tally{4, 1, 5, 1, 5}, tally{6, 2, 2, 2, 0}},
		{target{name: "c", kind: healthy}, tally{10, 0, 0, 1, 0}, tally{}},
	})
	for _, want := range []string{"| neck | 20 | 9 | 11 | 3 | 6 | 4 | 16 | 2 | 2 | 2 |\n", "| 1 | – |", "|\n| `b` | 10 | 5 | 2 |\n| `a` |"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}
