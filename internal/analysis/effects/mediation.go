package effects

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/system/memo"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Which outcomes depend on which columns, read from the traced program, and the mediators among them: with
// m ~ x; y ~ m, a change of x reaches y through m.

// The results that model.Expectations has for each observed site.
const (
	meanResult = iota
	drawResult
	valueResult
	weightResult
	resultsOfSite
)

// outcome is an observed site.
type outcome struct {
	site   string
	first  int   // of its results
	column int   // that it observes
	logOf  int   // the column that it is a logarithm of, if other outcomes depend on that; else -1
	inputs []int // the columns that its distribution depends on
	ofMean []int // those that its mean depends on
}

// zeroing sets the sites of group-level effects to 0.
type zeroing []string

func (zeroing) Process(*model.Site) {}

func (z zeroing) Postprocess(s *model.Site) {
	if slices.Contains(z, s.Name) {
		s.Value = tensor.In(s.Value, 0.0).Convert(s.Value.DType()).BroadcastTo(s.Value.Shape()...)
	}
}

// zeroed returns the sites of the groupings whose effects are set to 0.
func (in *intervention) zeroed() zeroing {
	return sitesOf(slices.DeleteFunc(slices.Clone(in.groupings), func(g grouping) bool { return !g.zeroed }))
}

func sitesOf(groupings []grouping) (sites []string) {
	for _, g := range groupings {
		sites = append(sites, g.sites...)
	}
	return sites
}

// trace traces the expectations without the effects of the groupings that are zeroed, and finds the outcomes' inputs.
func (in *intervention) trace() (err error) {
	if in.f, err = in.m.With(model.HandlerOf(in.zeroed())).Expectations(in.bundle); err != nil {
		return err
	}
	in.outcomes = nil
	_, err = tensor.TraceLike(in.f, func(args []tensor.Value) []tensor.Value {
		all, columns := in.f.ApplyWith(nil, args...), args[firstColumn:]
		for first := 0; first < len(all); first += resultsOfSite {
			in.outcomes = append(in.outcomes, outcome{
				site: in.f.Out[first].Name, first: first, column: inputsOf(columns, all[first+valueResult])[0], logOf: -1,
				inputs: inputsOf(columns, all[first+meanResult], all[first+drawResult]), ofMean: inputsOf(columns, all[first+meanResult]),
			})
		}
		return all
	})
	return err
}

// inputsOf returns the indices of the columns that some values depend on. Looking up zeros depends on no index.
func inputsOf(columns []tensor.Value, values ...tensor.Value) (out []int) {
	seen := map[*tensor.Node]bool{}
	for open := slices.Clone(values); len(open) > 0; {
		n := open[len(open)-1].Node()
		if open = open[:len(open)-1]; seen[n] {
			continue
		}
		seen[n] = true
		if n.Op == tensor.OpTake {
			if x, ok := tensor.Static(n.In[0]); ok && !slices.ContainsFunc(x, func(v float64) bool { return v != 0 }) {
				continue
			}
		}
		open = append(open, n.In...)
	}
	for i, c := range columns {
		if seen[c.Node()] {
			out = append(out, i)
		}
	}
	return out
}

// used reports whether an outcome depends on a column.
func (in *intervention) used(column int) bool {
	return slices.ContainsFunc(in.outcomes, func(o outcome) bool { return slices.Contains(o.inputs, column) })
}

// affectsMean reports whether an expected outcome depends on a column. One that only shapes the residuals does not,
// unless they may reach another outcome, or the outcome is exponentiated.
func (in *intervention) affectsMean(column int) bool {
	if len(in.outcomes) != 1 || responseOf(in.m, in.outcomes[0].site).exponentiated() {
		return in.used(column)
	}
	return slices.Contains(in.outcomes[0].ofMean, column)
}

// usedByOthers reports whether another outcome than o depends on a column.
func (in *intervention) usedByOthers(o outcome, column int) bool {
	return slices.ContainsFunc(in.outcomes, func(p outcome) bool { return p.first != o.first && slices.Contains(p.inputs, column) })
}

// findMediators finds the outcomes that the changes affect and that other outcomes depend on, in causal order.
func (in *intervention) findMediators() error {
	affected, rest := in.changed(), slices.Clone(in.outcomes)
	var found []outcome
	for {
		i := slices.IndexFunc(rest, func(o outcome) bool {
			return !in.isSet(o.column) && slices.ContainsFunc(o.inputs, func(c int) bool { return slices.Contains(affected, c) })
		})
		if i < 0 {
			break
		}
		o := rest[i]
		rest = slices.Delete(rest, i, i+1)
		if err := in.findLog(&o); err != nil {
			return err
		}
		if o.logOf >= 0 || in.usedByOthers(o, o.column) {
			found, affected = append(found, o), append(affected, o.column, o.logOf)
		}
	}
	for len(found) > 0 {
		i := slices.IndexFunc(found, func(o outcome) bool {
			return !slices.ContainsFunc(found, func(p outcome) bool {
				return p.first != o.first && (slices.Contains(o.inputs, p.column) || slices.Contains(o.inputs, p.logOf))
			})
		})
		if i < 0 {
			return fmt.Errorf("the formulas of %s and another outcome depend on each other, which leaves the total effect undefined: "+
				"hold it fixed with --at '%[1]s=…'", in.name(found[0].column))
		}
		in.mediators = append(in.mediators, found[i])
		found = slices.Delete(found, i, i+1)
	}
	return nil
}

// ofOneColumn matches the name of an outcome that is a function of one column, such as sqrt(m) or I(m / 100).
var ofOneColumn = memo.Regexp("^(?:\\w+\\(|[^\\pL`])+(?:`([^`]+)`|([\\pL\\w.]+))[^\\pL`]*$")

// findLog sets o.logOf. It fails where other outcomes depend on o through another transform, which is not inverted here.
func (in *intervention) findLog(o *outcome) error {
	name := in.name(o.column)
	g := responseOf(in.m, o.site).transformation()
	parts := ofOneColumn().FindStringSubmatch(name)
	for column, c := range in.m.Columns {
		if column == o.column || in.isSet(column) || !in.usedByOthers(*o, column) {
			continue
		}
		operand := g.invertible() && g.of == c.Name
		named := parts != nil && parts[1]+parts[2] == c.Name
		source := (operand || named) && !slices.Contains(o.inputs, column)
		switch {
		case source && operand && g.logarithmic():
			o.logOf = column
		case source || c.Name == "factor("+name+")":
			return fmt.Errorf("the effect through %s can't be computed, since other formulas have %s in its place: "+
				"give the data one column that all of them use", name, c.Name)
		}
	}
	return nil
}
