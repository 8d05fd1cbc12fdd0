package stan

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces a program whose results are the arguments of print and reject, and turns those results into the
// text that a sequential execution would have written. The sampler's program is not affected.

// watcher numbers loops and messages in the order in which they are traced.
type watcher struct {
	count int
	loops map[*values.Lanes]int // the vectorized loops and scans
}

// next returns a new number, or 0 if w is nil.
func (w *watcher) next() int {
	if w == nil {
		return 0
	}
	w.count++
	return w.count
}

// enter notes that l are iterations of the loop with the given number. It does nothing if w is nil.
func (w *watcher) enter(l *values.Lanes, number int) {
	if w != nil {
		w.loops[l] = number
	}
}

// printCall is a print, reject or fatal_error in all lanes that were current when it was traced. It is kept in a term,
// so that it is rolled back and carried out of scans like the log density.
type printCall struct {
	*syntax.PrintStmt
	lanes   int
	reached *values.Value // nonzero in the lanes that execute it
	args    []*values.Value
	number  int
	loops   []enclosingLoop // outermost first
}

// enclosingLoop is a loop around a printCall, with the iteration of each of the call's lanes.
type enclosingLoop struct {
	number     int
	iterations []int
}

// watch records a statement and its arguments, if the program is being watched.
func (m *interpreter) watch(s *syntax.PrintStmt, args []*values.Value) {
	w, here := m.watcher, m.state.Lanes
	if w == nil || m.opaque > 0 {
		return
	}
	c := &printCall{PrintStmt: s, lanes: here.Len(), reached: m.masked(values.Real(1)), number: w.next()}
	for _, v := range args {
		c.args = append(c.args, m.state.InLanes(v)) // which copies the parts, so that eachLeaf may replace them
	}
	for l := here; l != nil; l = l.Parent {
		if number, ok := w.loops[l]; ok {
			iterations := here.IndicesIn(l)
			if l.Bucket != nil {
				iterations = pick(l.Bucket, iterations)
			}
			c.loops = slices.Insert(c.loops, 0, enclosingLoop{number, iterations})
		}
	}
	m.terms = append(m.terms, &term{pos: s.Pos, value: values.Real(0), print: c})
}

// eachLeaf calls f for each of the call's values that has no parts.
func (c *printCall) eachLeaf(f func(**values.Value)) {
	var visit func(list []*values.Value)
	visit = func(list []*values.Value) {
		for i, v := range list {
			if visit(v.Parts); v.Parts == nil {
				f(&list[i])
			}
		}
	}
	f(&c.reached)
	visit(c.args)
}

// order returns a key by which the executions of all calls sort into program order.
func (c *printCall) order(lane int) (key []int) {
	for _, l := range c.loops {
		key = append(key, l.number, l.iterations[lane])
	}
	return append(key, c.number)
}

// positionHandler takes the parameters from a position of the sampler, and discards everything else.
type positionHandler struct {
	dryRunHandler
	position tensor.Value
	manifest *model.Manifest
}

func (h *positionHandler) latent(name string, c dist.Constraint, batch, event []int) tensor.Value {
	s := h.manifest.Site(name)
	if s == nil || s.UnconstrainedSize == 0 {
		return h.dryRunHandler.latent(name, c, batch, event)
	}
	b := library.Bijector(c)
	free := h.position.Slice(0, s.Offset, s.Offset+s.UnconstrainedSize)
	return b.Forward(free.Reshape(b.UnconstrainedShape(slices.Concat(batch, event))...))
}

// Watch returns a function of the position, f64[dimension], or nil if the program neither prints nor rejects. read turns
// its results into the lines printed up to the first rejection, and the place and text of that rejection, if there is
// one. If generated is set, the generated quantities run too, with fixed random numbers.
func (d *Debugger) Watch(manifest *model.Manifest, generated bool) (
	f *tensor.Func, read func([]*tensor.Array) (printed []string, place, text string), err error,
) {
	if !anyStatement(d.b.tree, func(s syntax.Statement) bool { _, ok := s.(*syntax.PrintStmt); return ok }) {
		return nil, nil, nil
	}
	t := &transcript{results: map[*values.Value]int{}}
	var problem error
	params := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{manifest.Dimension}}}
	f, err = tensor.Trace("print", tensor.F64, params, func(in []tensor.Value) []tensor.Value {
		h := &positionHandler{dryRunHandler{in[0].Sum()}, in[0], manifest}
		m := d.b.newInterpreter(&values.State{Float: tensor.F64, Trace: h.any})
		m.watcher = &watcher{loops: map[*values.Lanes]int{}}
		out := []tensor.Value{h.any} // a function needs at least one result
		problem = m.catch(func() {
			m.logDensity(d.b, h)
			if out = t.add(m.terms, out); generated && d.b.tree.GeneratedQuantities != nil {
				m.generate(d.b, h)
				out = t.add(m.terms, out)
			}
		})
		return out
	})
	if err = cmp.Or(d.b.source.WithLine(problem), err); err != nil || len(t.calls) == 0 {
		return nil, nil, err
	}
	return f, t.read, nil
}

// transcript knows which result of a watching program holds each traced argument.
type transcript struct {
	calls   []*printCall
	results map[*values.Value]int
}

// add appends the traced values of the calls among terms to the results out.
func (t *transcript) add(terms []*term, out []tensor.Value) []tensor.Value {
	for _, term := range terms {
		if term.print == nil {
			continue
		}
		t.calls = append(t.calls, term.print)
		term.print.eachLeaf(func(v **values.Value) {
			if !(*v).Known() {
				t.results[*v], out = len(out), append(out, tensor.In(out[0], (*v).Traced))
			}
		})
	}
	return out
}

// maxPrinted limits the lines that are printed at one position.
const maxPrinted = 40

func (t *transcript) read(results []*tensor.Array) (printed []string, place, text string) {
	arrays := make([][]float64, len(results))
	for i, a := range results {
		arrays[i] = a.Float64s()
	}
	numbers := func(v *values.Value, lane int) []float64 {
		known := *v
		if !v.Known() {
			known.Numbers = arrays[t.results[v]]
		}
		return known.Lane(lane)
	}
	prints, count, rejection := t.executions(numbers)
	format := func(e execution) string {
		return formatMessage(e.PrintStmt, e.args, func(v *values.Value) string {
			return formatValue(v, nil, func(leaf *values.Value) []float64 { return numbers(leaf, e.lane) })
		})
	}
	if rejection != nil {
		place, text = rejection.Place(), format(*rejection)
	}
	for _, e := range prints {
		printed = append(printed, format(e))
	}
	if count > len(prints) {
		printed = append(printed, fmt.Sprintf("(%d more lines)", count-len(prints)))
	}
	return printed, place, text
}

// execution is a call in one lane.
type execution struct {
	*printCall
	lane int
	key  []int
}

// executions returns the first maxPrinted of the count prints that precede the first rejection, in program order, and that
// rejection, if there is one. The lanes of each call are in program order already.
func (t *transcript) executions(numbers func(v *values.Value, lane int) []float64) (prints []execution, count int, rejection *execution) {
	before := func(c *printCall) int { // the number of lanes that precede the rejection
		return sort.Search(c.lanes, func(lane int) bool { return rejection != nil && slices.Compare(c.order(lane), rejection.key) >= 0 })
	}
	for _, c := range t.calls {
		for lane, end := 0, before(c); lane < end && c.Keyword != "print"; lane++ {
			if numbers(c.reached, lane)[0] != 0 {
				rejection = &execution{c, lane, c.order(lane)}
				break
			}
		}
	}
	for _, c := range t.calls {
		earlier := count
		for lane, end := 0, before(c); lane < end && c.Keyword == "print"; lane++ {
			if numbers(c.reached, lane)[0] == 0 {
				continue
			}
			if count++; count-earlier <= maxPrinted {
				prints = append(prints, execution{c, lane, c.order(lane)})
			}
		}
	}
	slices.SortFunc(prints, func(a, b execution) int { return slices.Compare(a.key, b.key) })
	return prints[:min(len(prints), maxPrinted)], count, rejection
}
