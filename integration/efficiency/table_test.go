package main

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

func TestTable(t *testing.T) {
	results := []result{{"a", 1, [ways]figures{{worth: 1}, {worth: 8}}}, {"b", 2, [ways]figures{{worth: 4}, {worth: 2}}}}
	for _, others := range []bool{false, true} {
		var out strings.Builder
		if err := (settings{seeds: 1, others: others}).print(&out, results); err != nil {
			t.Fatal(err)
		}
		if err := benchtable.Check("../../docs", out.String()); err != nil {
			t.Error(err)
		}
		for _, want := range []string{"| b, 2 runs | 2 | 1 | 0.50 |", "| 2 | 2.00 | 0.50 |\n"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("no %q in\n%s", want, &out)
			}
		}
	}
}
