package stan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// source is a statement, or one thing that it demands: its terms are one site.
type source struct {
	at   syntax.Place
	what string
	seen bool
}

// declareTerms hands the summands of the log density over: observations as such, constants as one number, and all others line by line.
func (m *machine) declareTerms(b *bound, h host) {
	var order []source
	bySource := map[source][]*term{}
	constant := 0.0
	for _, t := range m.terms {
		if t.seen == nil && t.value.Known() && !slices.ContainsFunc(t.value.Numbers, hopeless) {
			for _, x := range t.value.Numbers {
				constant += x
			}
			continue
		}
		from := source{t.at, t.what, t.seen != nil}
		if bySource[from] == nil {
			order = append(order, from)
		}
		bySource[from] = append(bySource[from], t)
	}
	names := map[string]int{}
	unique := func(name string) string {
		if names[name]++; names[name] > 1 {
			return fmt.Sprintf("%s (%d)", name, names[name])
		}
		return name
	}
	for _, from := range order {
		m.at = from.at
		line, terms := "line "+strconv.Itoa(from.at.Line), bySource[from]
		switch {
		case from.seen && len(terms) == 1:
			m.observe(h, unique(b.observed(terms[0].seen, line)), terms[0].seen)
		case from.what != "":
			h.factor(unique(line+": "+from.what), m.sumOf(terms))
		default:
			h.factor(unique(line), m.sumOf(terms))
		}
	}
	if constant != 0 {
		h.factor("constants", tensor.In(m.space.Trace, constant))
	}
}

// observed returns the name of an observation: that of the data which it is, all of them in their order. Else it says where it stands, so that nobody takes
// a part for the whole.
func (b *bound) observed(o *observation, line string) string {
	is := func(name string) bool {
		v := b.known[name]
		return v != nil && slices.Equal(v.Numbers, o.args[0].Numbers)
	}
	if is(o.name) {
		return o.name
	}
	for _, d := range declarations(b.tree.Data) {
		if is(d.Name) && b.known[o.name] == nil && o.name != "" { // an argument of a function
			return d.Name
		}
	}
	return cmp.Or(o.name, "data") + " of " + line
}

func (m *machine) observe(h host, name string, o *observation) {
	d := o.density(m.space)
	whole := slices.Concat(d.Like.Shape, d.Dist.Event())
	if l := d.Like.Lanes; l != nil {
		whole = slices.Concat([]int{l.Len()}, whole)
	}
	h.observe(name, d.Dist, d.Y.BroadcastTo(whole...))
}

// sumOf returns the sum of terms; the elements of one alone stay as they are, so that rows can be seen.
func (m *machine) sumOf(terms []*term) tensor.Value {
	var sum tensor.Value
	for _, t := range terms {
		var v tensor.Value
		if t.seen == nil {
			v = tensor.In(m.space.Trace, m.space.Tensor(t.value))
		} else {
			d := t.seen.density(m.space)
			v = d.Dist.LogProb(d.Y)
		}
		switch {
		case len(terms) == 1:
			return v
		case sum.IsValid():
			sum = sum.Add(v.Sum())
		default:
			sum = v.Sum()
		}
	}
	return sum
}
