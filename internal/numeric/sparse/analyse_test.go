package sparse

import "testing"

func TestAnalyse(t *testing.T) {
	for _, c := range []struct {
		name             string
		design           *design
		complete         bool
		entries, colours int // exact if the factor is incomplete, otherwise upper bounds
	}{
		{"chain", grid(1, 3000), true, 2999, 3},
		{"nested", nested(5, 40), true, 2*8000 + 200, 3},
		{"grid", grid(50, 50), true, 36000, 7},
		{"BYM2", twoFields(50, true), true, 38500, 8},
		{"two large fields", twoFields(150, false), true, 45000 * maxEntriesPerNode, 14},
		{"space and time", spaceTime(), true, 15000, 30},
		{"crossed with a small factor", ratings(3000, 30, 20000), true, 20000, 31},
		{"small and dense", clique(150), true, 150 * 149 / 2, 150},
		{"large and dense", clique(200), false, 0, 200},
		{"crossed", ratings(1000, 400, 25000), false, 0, 2},
		{"sparsely crossed", ratings(10000, 10000, 50000), false, 0, 2},
		{"departments", departments(), false, 400, 3},
		{"item response", itemResponse(), false, 200, 3},
		{"crossed slopes", crossedSlopes(false), false, 800, 4},
		{"crossed slopes in one group", crossedSlopes(true), false, 800, 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := c.design.graph()
			l := Analyse(g, c.design.group)
			t.Logf("%d entries, %d colours, %.3g flops", len(l.Row), l.Colours, l.Flops)
			exact := len(l.Row) == c.entries && l.Colours == c.colours
			if l.Complete != c.complete || len(l.Row) > c.entries || l.Colours > c.colours || !c.complete && !exact {
				t.Errorf("complete %v with %d entries and %d colours, want %v, %d and %d",
					l.Complete, len(l.Row), l.Colours, c.complete, c.entries, c.colours)
			}
			randomMatrix(g, 1).extract(t, l)
		})
	}
}

func BenchmarkAnalyse(b *testing.B) {
	for _, c := range []struct {
		name   string
		design func() *design
	}{
		{"chain", func() *design { return grid(1, 1e6) }},
		{"nested", func() *design { return nested(1, 1000) }},
		{"grid150", func() *design { return grid(150, 150) }},
		{"grid1000", func() *design { return grid(1000, 1000) }},
		{"crossed", func() *design { return ratings(1e4, 1e4, 1e6) }},
		{"crossed1e7", func() *design { return ratings(1e5, 1e5, 1e7) }},
		{"sparselyCrossed", func() *design { return ratings(1e5, 1e5, 1e6) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			d := c.design()
			g := d.graph()
			for b.Loop() {
				b.ReportMetric(float64(len(Analyse(g, d.group).Row))/float64(g.Len()), "entries/node")
			}
		})
	}
}
