package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// builtin returns the library's row for a distribution, or an empty row if there is none.
func builtin(name string) *library.Distribution {
	return cmp.Or(library.FindFamily(name), &library.Distribution{})
}

var constraints = map[string]string{
	"simplex": "Simplex", "ordered": "Ordered", "positive_ordered": "PositiveOrdered", "cholesky_factor_corr": "CorrCholesky", "corr_matrix": "CorrMatrix",
	"cov_matrix": "PositiveDefinite", "unit_vector": "UnitVector", "sum_to_zero_vector": "ZeroSum(1)",
}

// asTilde returns a statement that adds a density of the library as y ~ …, nil for others.
func asTilde(s syntax.Statement) *syntax.Tilde {
	switch s := s.(type) {
	case *syntax.Tilde:
		return s
	case *syntax.Increment:
		if c, ok := s.Value.(*syntax.Call); ok && c.User == nil {
			if name, suffix := library.Split(c.Name); strings.HasSuffix(suffix, "df") && !strings.HasSuffix(suffix, "cdf") || strings.HasSuffix(suffix, "mf") {
				return &syntax.Tilde{Place: s.Place, Y: c.Args[0], Name: name, Args: c.Args[1:]}
			}
		}
	}
	return nil
}

// findPriors gives each parameter the first statement that has it whole before ~, at the top of the block 'model' or alone in a loop there.
func (w *writer) findPriors() {
	for _, s := range statementsOf(w.Model) {
		inner := s
		if w.loop, _ = s.(*syntax.For); w.loop != nil {
			if w.loop.In != nil || w.try(func() { w.size(w.loop.To) }) != nil {
				continue
			}
			inner = w.loop.Body
			if b, ok := inner.(*syntax.Block); ok && len(b.Statements) == 1 {
				inner = b.Statements[0]
			}
		}
		t := asTilde(inner)
		if t == nil || t.User != nil || t.Truncated || w.loop != nil && (!fromOne(w.loop) || !w.isRow(t.Y)) {
			continue
		}
		if v := w.whole(t.Y); v != nil && v.block == w.Parameters && v.prior == nil && builtin(t.Name).Go != "" && !repeats(t) {
			v.prior, v.loop, v.statement = t, w.loop, s
		}
	}
	w.loop = nil
}

// repeats reports whether one value stands before ~, and many distributions after it.
func repeats(t *syntax.Tilde) bool {
	event := builtin(t.Name).EventDim
	return t.Y.Type().Axes() == event && slices.ContainsFunc(t.Args, func(e syntax.Expr) bool { return e.Type().Depth > 0 || event == 0 && !e.Type().Scalar() })
}

// ready reports whether all that a prior needs has its value, or is a parameter whose site can be written now. With deep set that goes for their priors, too.
func (w *writer) ready(t *syntax.Tilde, deep bool) bool {
	var has func(e syntax.Expr) bool
	has = func(e syntax.Expr) bool {
		v := w.vars[nameOf(e)]
		switch {
		case nameOf(e) == "":
			return !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !has(x) })
		case v == nil: // the variable of its loop, or one of the block 'model'
			return e.Type().Is(syntax.Int)
		case v.block == w.TransformedParameters:
			return slices.Contains(w.lines, fmt.Sprintf("c.Deterministic(%q, %s)", v.Name, v.code))
		case v.block != w.Parameters || v.code != "":
			return true
		case v.open || !deep || v.prior == nil:
			return !v.open
		}
		v.open = true
		defer func() { v.open = false }()
		return w.ready(v.prior, true)
	}
	return !slices.ContainsFunc(t.Args, func(e syntax.Expr) bool { return !has(e) })
}

// sample writes the site of a parameter, unless it has one: with its prior where that is a distribution of just its values, else with a flat one.
func (w *writer) sample(v *variable) {
	if v.code != "" {
		return
	}
	if v.open {
		refuse(v.Place, "a parameter whose prior needs it")
	}
	loop := w.loop
	v.open, w.loop = true, v.loop
	d, event := "", 0
	if v.prior != nil && w.ready(v.prior, false) {
		d, event = w.prior(v), builtin(v.prior.Name).EventDim
	}
	w.loop = nil
	sizes := w.shape(v)
	if w.done[v.statement] = d != ""; d == "" {
		d, event = w.flat(v, sizes)
	}
	on, batch := "c", sizes[:len(sizes)-event]
	if len(batch) == 1 {
		on = w.plate(sizesOf(v.Declaration)[0])
	} else if len(batch) > 1 {
		d = fmt.Sprintf("dist.Expand(%s, %s)", d, strings.Join(batch, ", "))
	}
	v.code, v.open, w.loop = w.fresh(v.Name), false, loop
	w.say("%s := %s.Sample(%q, %s)", v.code, on, v.Name, d)
}

func (w *writer) shape(v *variable) []string {
	var out []string
	for _, e := range sizesOf(v.Declaration) {
		out = append(out, w.size(e))
	}
	if v.Type.Kind == syntax.Matrix && len(v.Type.Sizes) == 1 {
		out = append(out, out[len(out)-1])
	}
	return out
}

// plate returns one of a size, which has the name of its groups.
func (w *writer) plate(size syntax.Expr) string {
	n := nameOf(size)
	return fmt.Sprintf("c.Plate(%q, %s)", cmp.Or(w.groups[n], n, "of "+w.size(size)), w.size(size))
}

// bounds returns those of a parameter, "nil" for none.
func (w *writer) bounds(v *variable) (low, high string) {
	low, high = "nil", "nil"
	if v.Type.Low != nil {
		low = w.expr(v.Type.Low).text
	}
	if v.Type.High != nil {
		high = w.expr(v.Type.High).text
	}
	return low, high
}

// prior returns the distribution of a parameter, "" where none is that of the program up to a constant.
func (w *writer) prior(v *variable) string {
	f := builtin(v.prior.Name)
	low, high := w.bounds(v)
	byBounds := map[string]string{"nil nil": "all", "0 nil": library.Positive, "0 1": library.Probability}
	support := cmp.Or(v.Type.Set, byBounds[low+" "+high], "bounded")
	if support == cmp.Or(f.Support, "all") {
		return w.distribution(v.prior).text
	}
	if v.Type.Set != "" || f.EventDim > 0 || support == "all" {
		return ""
	}
	d := w.distribution(v.prior).text
	if d == "dist.Uniform("+low+", "+high+")" {
		return d
	}
	for _, half := range []string{"Normal", "Cauchy"} {
		if scale, ok := strings.CutPrefix(d, "dist."+half+"(0, "); ok && support == library.Positive {
			return "dist.Half" + half + "(" + scale
		}
	}
	if f.Support != "" || slices.ContainsFunc(append([]syntax.Expr{v.Type.Low, v.Type.High}, v.prior.Args...), w.varies) {
		return "" // what lies within the bounds would depend on parameters
	}
	return fmt.Sprintf("dist.Truncated(%s, %s, %s)", d, low, high)
}

// varies reports whether an expression may depend on parameters.
func (w *writer) varies(e syntax.Expr) bool {
	if v := w.vars[nameOf(e)]; v != nil {
		return v.block != w.Data && v.block != w.TransformedData
	}
	return slices.ContainsFunc(syntax.Children(e), w.varies)
}

// flat returns the flat distribution of a parameter, and the dimensions of its values.
func (w *writer) flat(v *variable, sizes []string) (string, int) {
	low, high := w.bounds(v)
	support := "Real"
	switch set := v.Type.Set; {
	case set != "" && constraints[set] == "" || v.Type.Type().Split() != nil:
		refuse(v.Place, "a parameter of this type")
	case set != "":
		event := v.Type.Kind.Axes()
		return fmt.Sprintf("dist.ImproperUniform(dist.%s, nil, []int{%s})", constraints[set], strings.Join(sizes[len(sizes)-event:], ", ")), event
	case low != "nil" && high != "nil" && !w.varies(v.Type.Low) && !w.varies(v.Type.High):
		return fmt.Sprintf("dist.Uniform(%s, %s)", low, high), 0
	case low != "nil" && high != "nil":
		support = fmt.Sprintf("Interval(%s, %s)", low, high)
	case low == "0":
		support = "Positive"
	case low != "nil":
		support = "GreaterThan(" + low + ")"
	case high != "nil":
		support = "LessThan(" + high + ")"
	}
	return "dist.ImproperUniform(dist." + support + ", nil, nil)", 0
}

// distribution returns what stands after ~.
func (w *writer) distribution(t *syntax.Tilde) code {
	f := builtin(t.Name)
	if f.Go == "" || t.User != nil {
		refuse(t.Place, "the distribution %s", t.Name)
	}
	var args []code
	for _, e := range t.Args {
		args = append(args, w.expr(e))
		if w.loop != nil && (!e.Type().Scalar() && f.EventDim == 0 && !f.Categorical || e.Type().Depth > 0) {
			refuse(e.At(), "a vector in each step of a loop")
		}
	}
	d := "dist." + filled(f.Go, args)
	if before, after, found := strings.Cut(d, "$Y"); found {
		d = before + w.expr(t.Y).tensor() + ".Sum(-1)" + after
	}
	if strings.Contains(d, "$0") {
		v := w.whole(t.Y)
		if v == nil || v.argument {
			refuse(t.Place, "a correlation matrix that is computed")
		}
		d = strings.Replace(d, "$0", w.size(v.Type.Sizes[0]), 1)
	}
	if t.Truncated {
		bound := func(e syntax.Expr) string {
			if e == nil {
				return "nil"
			}
			return w.expr(e).text
		}
		d = fmt.Sprintf("dist.Truncated(%s, %s, %s)", d, bound(t.Low), bound(t.High))
	}
	return code{text: d, rows: slices.ContainsFunc(args, func(a code) bool { return a.rows })}
}

// outcomeOf returns what stands before ~, as its distribution counts it.
func (w *writer) outcomeOf(t *syntax.Tilde) code {
	y := w.expr(t.Y)
	if builtin(t.Name).Categorical {
		return made("@1.Sub(1)", y)
	}
	return y
}

// density writes y ~ …: an observation where y is a column, else a factor.
func (w *writer) density(t *syntax.Tilde) {
	if t.User != nil && !t.Truncated {
		w.factor(t.Place, w.callUser(t.Place, t.User, w.all(append([]syntax.Expr{t.Y}, t.Args...))))
		return
	}
	distribution, y, f := w.distribution(t), w.outcomeOf(t), builtin(t.Name)
	d := distribution.text
	if w.loop != nil && (!y.rows && !distribution.rows || t.Y.Type().Axes() != f.EventDim) {
		refuse(t.Place, "a statement of a loop that has not one value of each row before ~")
	}
	v := w.whole(t.Y)
	if v == nil || v.block != w.Data && v.block != w.TransformedData || w.sites[v.Name] > 0 || w.sum != "" || y.number || w.loop != nil && !y.rows {
		w.factor(t.Place, made("$1.LogProb(@2)", distribution, y))
		return
	}
	on := "c"
	if sizes := sizesOf(v.Declaration); len(sizes)-f.EventDim == 1 {
		on = w.plate(sizes[0])
	}
	if w.sites[v.Name]++; w.when.text != "" {
		on += ".Mask(" + w.when.text + ")"
	}
	w.say("%s.Observe(%q, %s, %s)", on, v.Name, d, y.text)
}

func (w *writer) factor(at syntax.Place, x code) {
	if w.loop != nil && !x.rows {
		refuse(at, "a summand that is the same in each step of a loop")
	}
	if w.function != nil {
		refuse(at, "a function that adds to the log density")
	}
	if text := w.chosen(x, code{text: "0.0"}).tensor(); w.sum != "" {
		w.say("%[1]s = %[1]s.Add(%[2]s.Sum())", w.sum, strings.TrimSuffix(text, ".Sum()"))
	} else {
		w.say("c.Factor(%q, %s)", w.factorName(at), text)
	}
}

func (w *writer) factorName(at syntax.Place) string {
	name := fmt.Sprintf("line %d", at.Line)
	if w.sites[name]++; w.sites[name] > 1 {
		name += fmt.Sprintf(" (%d)", w.sites[name])
	}
	return name
}
