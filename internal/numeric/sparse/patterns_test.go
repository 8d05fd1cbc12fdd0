package sparse

import "math/rand/v2"

// design builds the pattern of a model, whose terms are cliques.
type design struct {
	group []int32
	terms [][]int32
}

// site adds a group of n elements, and returns the first.
func (d *design) site(n int) int {
	first, k := len(d.group), int32(0)
	if first > 0 {
		k = d.group[first-1] + 1
	}
	d.group = append(d.group, filled(n, k)...)
	return first
}

func (d *design) term(elements ...int) {
	term := make([]int32, len(elements))
	for k, i := range elements {
		term[k] = int32(i)
	}
	d.terms = append(d.terms, term)
}

// field adds a group with the four nearest neighbours on a grid.
func (d *design) field(rows, cols int) int {
	first := d.site(rows * cols)
	for i := range rows * cols {
		if i%cols > 0 {
			d.term(first+i, first+i-1)
		}
		if i >= cols {
			d.term(first+i, first+i-cols)
		}
	}
	return first
}

func (d *design) graph() Graph {
	b := NewBuilder(len(d.group))
	for _, term := range d.terms {
		for k, i := range term {
			for _, j := range term[:k] {
				b.Add(i, j)
			}
		}
	}
	return b.Graph()
}

func (d *design) analyse() *Layout { return Analyse(d.graph(), d.group) }

func grid(rows, cols int) *design {
	d := new(design)
	d.field(rows, cols)
	return d
}

// twoFields has two elements for each area of a grid. The second is a field too, or independent as in BYM2.
func twoFields(side int, independent bool) *design {
	d := grid(side, side)
	if independent {
		d.site(side * side)
	} else {
		d.field(side, side)
	}
	for i := range side * side {
		d.term(i, side*side+i)
	}
	return d
}

// spaceTime is u[s] + v[t] + δ[s,t] for 200 areas and 20 times.
func spaceTime() *design {
	d := new(design)
	u, v, delta := d.field(10, 20), d.field(1, 20), d.site(4000)
	for k := range 4000 {
		d.term(u+k/20, v+k%20, delta+k)
	}
	return d
}

// nested has three factors, each level of which has the given number of children.
func nested(roots, children int) *design {
	d := new(design)
	a, b, c := d.site(roots), d.site(roots*children), d.site(roots*children*children)
	for k := range roots * children * children {
		d.term(a+k/children/children, b+k/children, c+k)
	}
	return d
}

// crossed has two factors of the given sizes. row adds the term of a row from its two levels.
func crossed(first, second, rows int, row func(i, j int)) {
	r := rand.New(rand.NewPCG(3, 4))
	for range rows {
		row(r.IntN(first), r.IntN(second))
	}
}

func ratings(users, items, rows int) *design {
	d := new(design)
	u, v := d.site(users), d.site(items)
	crossed(users, items, rows, func(i, j int) { d.term(u+i, v+j) })
	return d
}

// departments is shaped like InstEval: students crossed with lecturers, who are nested in departments.
func departments() *design {
	d := new(design)
	s, l, dept := d.site(1000), d.site(400), d.site(14)
	crossed(1000, 400, 25000, func(i, j int) { d.term(s+i, l+j, dept+j%14) })
	return d
}

// itemResponse is the two-parameter logistic model.
func itemResponse() *design {
	d := new(design)
	person, a, b := d.site(2000), d.site(200), d.site(200)
	crossed(2000, 200, 50000, func(i, j int) { d.term(person+i, a+j, b+j) })
	return d
}

// crossedSlopes has a level and a slope for each of two crossed factors, in a group for each factor or all in one.
func crossedSlopes(oneGroup bool) *design {
	d := new(design)
	u, v := d.site(2*500), d.site(2*300)
	crossed(500, 300, 15000, func(i, j int) { d.term(u+2*i, u+2*i+1, v+j, v+300+j) })
	if oneGroup {
		clear(d.group)
	}
	return d
}

// random has terms of two to four elements, in up to four groups that are interleaved.
func random(r *rand.Rand, n, terms int) *design {
	d := &design{group: make([]int32, n)}
	for i := range d.group {
		d.group[i] = int32(r.IntN(4))
	}
	for range terms {
		d.term([]int{r.IntN(n), r.IntN(n), r.IntN(n), r.IntN(n)}[r.IntN(3):]...)
	}
	return d
}

func clique(n int) *design {
	d := new(design)
	d.site(n)
	d.terms = [][]int32{identity(n)}
	return d
}
