package sparse

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// matrix is a symmetric matrix with the pattern of a graph. Its off-diagonal entries are in the order of Adjacent.
type matrix struct {
	Graph
	entries, diagonal []float64
}

// randomMatrix returns a diagonally dominant matrix, none of whose entries in the pattern is zero.
func randomMatrix(g Graph, seed uint64) *matrix {
	r := rand.New(rand.NewPCG(seed, 0))
	m := &matrix{g, make([]float64, len(g.Adjacent)), make([]float64, g.Len())}
	for i := range int32(g.Len()) {
		m.diagonal[i] = 0.1
		for k := g.Start[i]; k < g.Start[i+1]; k++ {
			if j := g.Adjacent[k]; j < i {
				m.entries[k] = m.at(j, i)
			} else {
				m.entries[k] = math.Copysign(0.5+r.Float64(), r.NormFloat64())
			}
			m.diagonal[i] += math.Abs(m.entries[k])
		}
	}
	return m
}

func (m *matrix) at(i, j int32) float64 {
	if k, found := slices.BinarySearch(m.Neighbours(int(i)), j); found {
		return m.entries[int(m.Start[i])+k]
	}
	return 0
}

func near(a, b float64) bool { return math.Abs(a-b) <= 1e-10*(1+math.Abs(b)) }

// extract probes the matrix, and checks what Extract returns against its entries.
func (m *matrix) extract(t testing.TB, l *Layout) (offDiagonal, diagonal []float64) {
	t.Helper()
	scale, products := make([]float64, m.Len()), make([][]float64, l.Colours)
	for c := range products {
		products[c] = make([]float64, m.Len())
	}
	for j := range scale {
		scale[j] = 1 + float64(j%7)
		products[l.Colour[j]][j] += m.diagonal[j] * scale[j]
		for k := m.Start[j]; k < m.Start[j+1]; k++ {
			products[l.Colour[j]][m.Adjacent[k]] += m.entries[k] * scale[j]
		}
	}
	offDiagonal, diagonal = l.Extract(products, scale)
	kept := 0
	for k, got := range offDiagonal {
		if want := m.at(l.Row[k], l.Col[k]); !near(got, want) {
			t.Fatalf("entry (%d, %d) is %v, want %v", l.Row[k], l.Col[k], got, want)
		} else if want != 0 {
			kept++
		}
	}
	if !slices.EqualFunc(diagonal, m.diagonal, near) {
		t.Fatal("the diagonal differs")
	}
	if l.Complete != (2*kept == len(m.Adjacent)) {
		t.Fatalf("complete is %v with %d of %d edges", l.Complete, kept, len(m.Adjacent)/2)
	}
	return offDiagonal, diagonal
}

// denseLDL overwrites the lower triangle of a with N and D.
func denseLDL(a [][]float64) {
	for j := range a {
		for i := len(a) - 1; i > j; i-- {
			n := a[i][j] / a[j][j]
			for k := j + 1; k <= i; k++ {
				a[i][k] -= n * a[k][j]
			}
			a[i][j] = n
		}
	}
}

// checkFactor compares Factor with the dense factorisation of the kept entries, and checks the solves by their residual.
func checkFactor(t *testing.T, g Graph, l *Layout) {
	t.Helper()
	offDiagonal, diagonal := randomMatrix(g, 2).extract(t, l)
	n, d, repaired := l.Factor(offDiagonal, diagonal)
	if repaired != 0 {
		t.Fatalf("%d pivots repaired", repaired)
	}
	dense, position := make([][]float64, g.Len()), make([]int, g.Len())
	for at, i := range l.order {
		dense[at], position[i] = make([]float64, at+1), at
		dense[at][at] = diagonal[i]
	}
	for k, v := range offDiagonal {
		dense[position[l.Row[k]]][position[l.Col[k]]] = v
	}
	denseLDL(dense)
	for k, v := range n {
		dense[position[l.Row[k]]][position[l.Col[k]]] -= v
	}
	for at, i := range l.order {
		dense[at][at] -= d[i]
		if slices.ContainsFunc(dense[at], func(v float64) bool { return !near(v, 0) }) {
			t.Fatalf("row %d of %d differs from the dense factor by %v", i, g.Len(), dense[at])
		}
	}

	want, x := make([]float64, g.Len()), make([]float64, g.Len())
	for i := range want {
		want[i] = math.Sin(float64(i + 1))
		x[i] = diagonal[i] * want[i]
	}
	for k, v := range offDiagonal {
		x[l.Row[k]] += v * want[l.Col[k]]
		x[l.Col[k]] += v * want[l.Row[k]]
	}
	l.SolveLower(n, x)
	for i := range x {
		x[i] /= d[i]
	}
	if l.SolveUpper(n, x); !slices.EqualFunc(x, want, near) {
		t.Fatalf("the solution is %v, want %v", x, want)
	}
}

func TestFactor(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	designs := []*design{{}, clique(1), clique(2), {group: []int32{0, 1}}, clique(130), grid(12, 13), twoFields(9, false)}
	for range 200 {
		n := 1 + r.IntN(70)
		designs = append(designs, random(r, n, r.IntN(2*n)))
	}
	for terms := 500; terms < 8000; terms *= 2 { // mostly incomplete
		designs = append(designs, random(r, 250, terms))
	}
	hub := grid(15, 15) // a dense row
	hub.site(1)
	for i := range 225 {
		hub.term(i, 225)
	}
	for _, d := range append(designs, hub) {
		checkFactor(t, d.graph(), d.analyse())
	}
	checkFactor(t, Graph{}, Analyse(Graph{}, nil))
}

func TestRepair(t *testing.T) {
	nan, inf := math.NaN(), math.Inf(1)
	l := clique(2).analyse()
	for _, c := range []struct {
		name     string
		a, b, c  float64 // the matrix [a b; b c]
		n, d0    float64
		d1       float64
		repaired int
	}{
		{"badly scaled", 1e-20, 0.5, 1e20, 0.5e20, 1e-20, 0.75e20, 0},
		{"singular", 4, -4, 4, -1, 4, 4, 1},
		{"negative", -4, 2, 3, 0.5, 4, 2, 1},
		{"tiny pivot", 1e-9, 2, 1, 0.5, 4, 1, 2},
		{"zero", 0, 0, 0, 0, 1, 1, 2},
		{"NaN entry", 4, nan, 3, 0, 4, 3, 1},
		{"NaN diagonal", nan, 2, 3, 0, 1, 3, 1},
		{"infinite diagonal", 4, 2, inf, 0.5, 4, 1, 1},
	} {
		n, d, repaired := l.Factor([]float64{c.b}, []float64{c.a, c.c})
		if !slices.EqualFunc(append(n, d...), []float64{c.n, c.d0, c.d1}, near) || repaired != c.repaired {
			t.Errorf("%s: N = %v, D = %v, %d repaired; want %+v", c.name, n, d, repaired, c)
		}
	}
}

// interaction is a field in each period: Knorr-Held's type III, or type IV if they are linked by a random walk.
func interaction(side, periods int, linked bool) *design {
	d, areas, field := &design{}, side*side, grid(side, side).graph()
	d.site(areas * periods)
	for i := range areas * periods {
		for _, neighbour := range field.Neighbours(i % areas) {
			j := i - i%areas + int(neighbour)
			if d.term(i, j); linked && i >= areas {
				d.term(i, j, i-areas, j-areas)
			}
		}
	}
	return d
}

// BenchmarkFactor compares a factorisation with the two solves that a step needs if the factor is known.
func BenchmarkFactor(b *testing.B) {
	for name, d := range map[string]*design{
		"series": grid(1, 3000), "field": grid(55, 55), "large field": grid(150, 150),
		"type III": interaction(15, 8, false), "type IV": interaction(15, 8, true),
	} {
		l, m := AnalyseComplete(d.graph()), randomMatrix(d.graph(), 1)
		var offDiagonal, diagonal []float64
		for k, row := range l.Row {
			offDiagonal = append(offDiagonal, m.at(row, l.Col[k]))
		}
		for i := range int32(l.Len()) {
			diagonal = append(diagonal, m.at(i, i))
		}
		n, x, _ := l.Factor(offDiagonal, diagonal)
		b.Run(name+"/factor", func(b *testing.B) {
			for b.Loop() {
				l.Factor(offDiagonal, diagonal)
			}
		})
		b.Run(name+"/solves", func(b *testing.B) {
			for b.Loop() {
				copy(x, diagonal)
				l.SolveLower(n, x)
				l.SolveUpper(n, x)
			}
		})
	}
}
