package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/text/message"
)

func TestTable(t *testing.T) {
	a, b := target{name: "a", kind: neck}, target{name: "b", kind: healthy}
	unrun := constructed(b, "xla", 0, 0)
	unrun.err = fmt.Errorf("%w: no plugin", errCannotRun)
	text := table([]*cell{constructed(a, byDefault, 10, 1), constructed(a, "xla", 2, 0), alarming(b, byDefault, 5, 1, message.ESS), unrun})
	for _, want := range []string{
		"| a | 9/0/1 | 2/0/0 |\n| b | 5/0/0 | not run |\n",
		"| all × default | 15 | 0 | 14 | 0 | 1 | 1 | 1 of 5 |",
		"- SILENT []: MODELS=a ROUTES=default FIRST=0 SEEDS=1",
		"- FALSE ALARM [ess]: MODELS=b ROUTES=default FIRST=0 SEEDS=1",
		"- b × xla: can't be run: no plugin\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestSelection(t *testing.T) {
	for flags, want := range map[[2]string]int{
		{"reported", ""}: 15, {"reserved", ""}: 10, {"ordinary", ""}: 10, {"natural", ""}: 10,
		{"cauchy,funnel-.*", "nuts,chains-.*"}: 16, {"healthy, large,cauchy", ""}: 19,
		{"cauchy", "all"}: len(routes), {"cauchy,nothing", ""}: 0, {"cauchy", "nothing"}: 0, {"(", ""}: 0,
	} {
		if cells, err := selectCells(flags[0], flags[1]); len(cells) != want || (err != nil) != (want == 0) {
			t.Errorf("%q: %d cells, want %d; %v", flags, len(cells), want, err)
		}
	}
}

func TestCovering(t *testing.T) {
	all, err := selectCells("all", "all")
	if err != nil {
		t.Fatal(err)
	}
	for _, each := range []int{1, 2, len(routes) + 1} {
		cells := covering(all, each, 1)
		targets := groupBy(cells, func(c *cell) string { return c.target.name })
		distinct, ways := len(groupBy(cells, (*cell).String)), len(groupBy(cells, byRoute))
		if len(targets)*len(routes) != len(all) || ways != len(routes) || distinct != min(each*len(targets), len(all)) {
			t.Errorf("%d each: %d cells of %d targets on %d routes", each, distinct, len(targets), ways)
		}
	}
}
