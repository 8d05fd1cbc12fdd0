package stan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// siteKey identifies a statement, or one check that it makes. The terms with the same key form one site.
type siteKey struct {
	pos      syntax.Pos
	reason   string
	observed bool
}

// emitSites passes the terms of the log density to the handler: observations as observed sites, all constants as one
// factor, and the rest as one factor per statement.
func (m *interpreter) emitSites(b *boundProgram, h handler) {
	var order []siteKey
	bySource := map[siteKey][]*term{}
	constant := 0.0
	for _, t := range m.terms {
		if t.observation == nil && t.value.Known() && !slices.ContainsFunc(t.value.Numbers, isImpossible) {
			for _, x := range t.value.Numbers {
				constant += x
			}
			continue
		}
		from := siteKey{t.pos, t.reason, t.observation != nil}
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
		m.pos = from.pos
		line, terms := "line "+strconv.Itoa(from.pos.Line), bySource[from]
		switch {
		case from.observed && len(terms) == 1:
			o := terms[0].observation
			m.observe(h, unique(cmp.Or(m.columns[o.args[0].Traced], b.observed(o, line))), o)
		case from.reason != "":
			h.factor(unique(line+": "+from.reason), m.sumOf(terms))
		default:
			h.factor(unique(line), m.sumOf(terms))
		}
	}
	if constant != 0 {
		h.factor("constants", tensor.In(m.state.Trace, constant))
	}
}

// observed names an observed site. If the variates are exactly a data variable, it has that variable's name. Otherwise
// the name includes the line, so that a part is not mistaken for the whole.
func (b *boundProgram) observed(o *observation, line string) string {
	is := func(name string) bool {
		v := b.known[name]
		return v != nil && slices.Equal(v.Numbers, o.args[0].Numbers)
	}
	if is(o.name) {
		return o.name
	}
	for _, d := range declarations(b.tree.Data) {
		if is(d.Name) && b.known[o.name] == nil && o.name != "" { // the variate is an argument of a function
			return d.Name
		}
	}
	return cmp.Or(o.name, "data") + " of " + line
}

func (m *interpreter) observe(h handler, name string, o *observation) {
	d := o.density(m.state)
	whole := slices.Concat(d.Like.Shape, d.Dist.Event())
	if l := d.Like.Lanes; l != nil {
		whole = slices.Concat([]int{l.Len()}, whole)
	}
	h.observe(name, d.Dist, d.Y.BroadcastTo(whole...))
}

// sumOf returns the sum of terms. A single term keeps its elements, so that its rows stay visible.
func (m *interpreter) sumOf(terms []*term) tensor.Value {
	var sum tensor.Value
	for _, t := range terms {
		var v tensor.Value
		if t.observation == nil {
			v = tensor.In(m.state.Trace, m.state.Tensor(cmp.Or(t.byRow, t.value)))
		} else {
			d := t.observation.density(m.state)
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
