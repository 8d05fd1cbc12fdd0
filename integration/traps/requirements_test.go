package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/text/message"
)

// constructed returns a cell whose first runs are silently wrong.
func constructed(x target, route string, runs, silent int) *cell {
	c := &cell{target: x, route: routeNamed(route)}
	for i := range runs {
		c.add(verdict{wrong: i < silent}, i, 0)
	}
	return c
}

// alarming returns a cell of right runs, the first of which have a warning.
func alarming(x target, route string, runs, warned int, kind message.Kind) *cell {
	c := &cell{target: x, route: routeNamed(route)}
	for i := range runs {
		var v verdict
		if i < warned {
			v.warn(kind, "text")
		}
		c.add(v, i, 0)
	}
	return c
}

// TestCheck: the requirements can fail, and chance alone does not fail them.
func TestCheck(t *testing.T) {
	trap, well := target{kind: neck}, target{kind: healthy}
	silent := func(onXLA, ofDefault, ofNUTS int) []*cell {
		return []*cell{constructed(trap, "xla", 20, onXLA), constructed(trap, byDefault, 20, ofDefault), constructed(trap, byNUTS, 20, ofNUTS)}
	}
	scattered := func(n int) []*cell {
		return generate(n, func(i int) *cell { return constructed(target{name: fmt.Sprint(i)}, "xla", 20, 1) })
	}
	for name, c := range map[string]struct {
		cells []*cell
		fails bool
	}{
		"empty":                    {nil, false},
		"default worse than NUTS":  {silent(0, 7, 0), true},
		"route worse than default": {silent(7, 0, 20), true},
		"route worse than NUTS":    {silent(7, 4, 0), true},
		"chance":                   {silent(4, 3, 1), false},
		"NUTS worse":               {silent(0, 0, 20), false},
		"once on seven targets":    {scattered(7), true},
		"once on six":              {scattered(6), false},
		"3 alarms of 40":           {[]*cell{alarming(well, "xla", 40, 3, message.ESS)}, true},
		"2 of 40":                  {[]*cell{alarming(well, "xla", 40, 2, message.ESS)}, false},
		"2 of 2":                   {[]*cell{alarming(target{kind: smooth}, "xla", 2, 2, message.ESS)}, true},
		"1 of 2":                   {[]*cell{alarming(well, "xla", 2, 1, message.ESS)}, false},
		"short run's ESS":          {[]*cell{alarming(well, "short", 9, 9, message.ESS)}, false},
		"short run's modes":        {[]*cell{alarming(well, "short", 9, 9, message.Multimodality)}, true},
		"not always right":         {[]*cell{constructed(target{alwaysRight: true}, byDefault, 12, 1)}, true},
		"reported case":            {[]*cell{constructed(target{kind: reported}, "mixed", 30, 1)}, true},
		"error":                    {[]*cell{{err: io.EOF}}, true},
		"can't be run":             {[]*cell{{err: errCannotRun}}, false},
	} {
		if err := check(c.cells); (err != nil) != c.fails {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestExactTest compares with Fisher's tea tasting, whose counts have the probabilities 1, 16, 36, 16 and 1 in 70.
func TestExactTest(t *testing.T) {
	tea := contrast{route: 3, reference: 1, runs: 4}
	for n, want := range []float64{1, 17.0 / 70, (2*36 + 16*16 + 2*16 + 1) / 4900.0} {
		if got := exactTest(slices.Repeat([]contrast{tea}, n)...); math.Abs(got-want) > 1e-12 {
			t.Errorf("%d experiments: p = %v, want %v", n, got, want)
		}
	}
}

// TestSampleCatchesBadRoute: one silent error in a sample leads to more seeds and to the references, which convict the route.
func TestSampleCatchesBadRoute(t *testing.T) {
	bad := route{name: "bad", sample: func(context.Context, *services, job) (verdict, error) { return verdict{wrong: true}, nil }}
	e := experiment{sampled: true, references: true, workers: 1, log: t.Output()}
	cells, err := e.measure(t.Context(), []*cell{{target: named(t, "lognormal"), route: bad}})
	if runs := total(cells).runs(); err != nil || runs != 3*suspectSeeds || len(excesses(cells)) != 2 {
		t.Errorf("%d runs, %v, %v", runs, excesses(cells), err)
	}
}
