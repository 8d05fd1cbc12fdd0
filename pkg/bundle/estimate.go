package bundle

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Proxy selects the control variate for estimating the log likelihood from a subsample of rows.
type Proxy string

// The proxies: a first- or second-order Taylor expansion of each row's log likelihood, or none.
const (
	Taylor1 Proxy = "taylor1"
	Taylor2 Proxy = "taylor2"
	NoProxy Proxy = "none"
)

// Estimate sets r's Surrogate.Estimate: the log density with the sum over rows estimated from a subsample of the given
// size. r must come from Expand with cut c, with its columns otherwise unchanged. Sources: Dang, Quiroz, Kohn, Tran &
// Villani (2019), "Hamiltonian Monte Carlo with energy conserving subsampling", equations 5 to 9; the control variates
// are those of Bardenet, Doucet & Holmes (2017).
func (r *Reduced) Estimate(c *reduce.Cut, size int, proxy Proxy) error {
	if err := r.estimate(c, size, proxy); err != nil {
		return err
	}
	s := r.Surrogate
	first := len(s.Estimate.In) - len(s.Columns)
	before, rest, err := reduce.HoistRows(s.Estimate, len(s.Columns))
	if err != nil || before == nil || reduce.Resize(before, first, 1) == nil {
		return err
	}
	s.Before, s.Estimate = before, rest
	for i := range s.Before.Out {
		name := fmt.Sprint(rowPrefix, len(s.Columns)+i)
		s.Before.Out[i].Name, s.Estimate.In[first+i].Name = name, name
	}
	return nil
}

// estimate is Estimate for rows that are used only once, so nothing is precomputed from them.
func (r *Reduced) estimate(c *reduce.Cut, size int, proxy Proxy) error {
	s := r.Surrogate
	each, err := c.Each(size)
	if err != nil {
		return err
	}
	k := &estimate{cut: c, s: s, each: each, proxy: proxy}
	for _, name := range s.Shared {
		k.shared = append(k.shared, r.columnAt(name))
	}
	if proxy != NoProxy {
		if k.along, err = k.curves(); err != nil {
			return err
		}
	}
	in := slices.Clone(s.rest.In)
	if s.At != nil && len(s.At.ExactRows) > 0 {
		in[1+r.columnAt(skippedRows)].Name = skippedRows
	}
	for i, p := range each.In[len(each.In)-len(s.Columns):] {
		p.Name = fmt.Sprint(rowPrefix, i)
		in = append(in, p)
	}
	f, err := tensor.Trace("estimate", s.rest.Float, in, k.trace)
	if err != nil {
		return err
	}
	if s.Estimate, err = grad.ValueAndGrad(f, 0); err != nil {
		return err
	}
	s.Estimate = simplify.Run(s.Estimate)
	s.Estimate.Name = "estimate"
	for i, name := range []string{"log_density", "variance", "gradient"} {
		s.Estimate.Out[i].Name = name
	}
	return nil
}

// RowParams returns the parameters of Estimate that take the subsample's rows.
func (s *Surrogate) RowParams() []tensor.Param {
	return s.Estimate.In[len(s.Estimate.In)-len(s.Columns):]
}

func (r *Reduced) columnAt(name string) int {
	i := slices.IndexFunc(r.Columns, func(c dataset.Column) bool { return c.Name == name })
	if i < 0 {
		panic(fmt.Sprintf("model: no column %q", name))
	}
	return i
}

// estimate builds the program of a subsample estimate.
type estimate struct {
	cut    *reduce.Cut
	s      *Surrogate
	proxy  Proxy
	each   *tensor.Func // reduce.Cut.Each
	along  *tensor.Func // see curves
	shared []int
}

// curves returns a program for directional derivatives at the centre: (centre f[P], rows, shared…, columns…, direction
// f[P], direction f[P]) → for each row, its log likelihood, the first derivative along each direction, and the second
// derivative.
func (k *estimate) curves() (*tensor.Func, error) {
	f, err := grad.JVP(k.each, 0)
	if err != nil {
		return nil, err
	}
	return grad.JVP(f, 0)
}

// products deduplicates the operations that are linear in the position, so that the gradient passes through each only
// once.
type products struct{ seen []tensor.Value }

// emit returns the result of an instruction, reusing an identical earlier one.
func (p *products) emit(n *tensor.Node, in []tensor.Value) tensor.Value {
	for _, v := range p.seen {
		if d := v.Node(); d.Op == n.Op && slices.Equal(d.In, in) && reflect.DeepEqual(d.Attr, n.Attr) {
			return v
		}
	}
	v := tensor.Emit(n.Op, n.Attr, in...)
	p.seen = append(p.seen, v)
	return v
}

// copied is the rewrite rule for the rows' exact log likelihood. It runs before apart, the rule for their expansions.
func (p *products) copied(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if linearIn(n, in) == nil {
		return nil, false
	}
	return []tensor.Value{p.emit(n, in)}, true
}

// linearIn returns the operands in which an instruction is linear, or nil if apart does not handle it.
func linearIn(n *tensor.Node, in []tensor.Value) []tensor.Value {
	switch n.Op {
	case tensor.OpSlice, tensor.OpReshape, tensor.OpDot:
		return in
	case tensor.OpTake:
		return in[:1]
	}
	return nil
}

// apart distributes a linear operation over a difference: X·(φ − φ*) becomes X·φ − X·φ*. The exact log likelihood has
// already computed the first term.
func (p *products) apart(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	for i, x := range linearIn(n, in) {
		d := x.Node()
		fixed := d.Op == tensor.OpStopGradient
		if fixed {
			d = d.In[0].Node()
		}
		if d.Op != tensor.OpSub || !slices.Equal(d.In[0].Shape(), d.In[1].Shape()) {
			continue
		}
		a, b := slices.Clone(in), slices.Clone(in)
		a[i], b[i] = d.In[0], d.In[1]
		out := p.emit(n, a).Sub(p.emit(n, b))
		if fixed {
			out = out.StopGradient()
		}
		return []tensor.Value{out}, true
	}
	return nil, false
}

// halved returns half of a product d·H·d in which only the first factor carries a gradient. The result has the correct
// gradient H·d at half the cost.
func halved(x tensor.Value) tensor.Value { return x.Sub(x.StopGradient().Mul(0.5)) }

// trace computes the estimated log density and the estimate's variance.
func (k *estimate) trace(args []tensor.Value) []tensor.Value {
	first := len(args) - len(k.s.Columns)
	columns, some := args[1:first], args[first:]
	about := append([]tensor.Value{args[0]}, columns...)
	values := k.s.Values.ApplyWith(nil, slices.Clone(about)...)[0]
	size := some[0].Dim(0)
	rows := []tensor.Value{tensor.In(some[0], int32(size))}
	for _, i := range k.shared {
		rows = append(rows, columns[i])
	}
	rows = append(rows, some...)
	n, m := float64(k.cut.Rows), float64(size)
	linear := new(products)
	off := k.each.ApplyWith(linear.copied, append([]tensor.Value{values}, rows...)...)[0]
	sum := tensor.In(off, 0.0)
	if k.proxy != NoProxy {
		centre, gradient, value := k.s.taylor.coefficients(columns)
		d := values.Sub(centre)
		at := k.along.ApplyWith(linear.apart, slices.Concat([]tensor.Value{centre}, rows, []tensor.Value{d, d.StopGradient()})...)
		off, sum = off.Sub(at[0]).Sub(at[1]), value.Add(gradient.Mul(d).Sum())
		if k.proxy == Taylor2 {
			off, sum = off.Sub(halved(at[3])), sum.Add(halved(k.s.taylor.hessianTimes(columns, d).StopGradient().Mul(d).Sum()))
		}
	}
	if k.s.At != nil {
		n -= float64(len(k.s.At.ExactRows))
		sum = k.s.taylor.addExactRows(columns, values, sum)
	}
	mean := off.Sum().Div(m)
	variance := off.Sub(mean.StopGradient()).Square().Sum().Mul(n * n / (m * m)) // its derivative with respect to the mean is 0
	sum = sum.Add(mean.Mul(n))
	if k.proxy != NoProxy { // without a proxy, the bias correction would swamp the likelihood
		sum = sum.Sub(variance.Mul(0.5))
	}
	return []tensor.Value{k.s.rest.ApplyWith(nil, about...)[0].Add(sum), variance}
}
