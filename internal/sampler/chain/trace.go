package chain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// traced holds the traced programs of a chain. In the signatures, "columns" stands for the data columns. With external
// rows, every program takes their sum and its gradient ("sum", f[] and f[P]) before the columns.
type traced struct {
	// init is kernels.Programs.Init: (position, first…, columns…) → chain.
	init *tensor.Func
	// run is kernels.Programs.Run: (control, chain, columns…) → chain.
	run *tensor.Func
	// tune: (seed, chain, draw, event i32, State, Adapt, columns…) → Adapt. With external rows it is (…, event,
	// answered, Search, State, Adapt, sum, columns…) → (Adapt, externalSearch). It is nil if nothing happens between
	// windows.
	tune *tensor.Func
	// refresh traces (State, columns…) → State.
	refresh func() (*tensor.Func, error)
	// replay traces the program of a Replayer. It is nil if the kernel's transitions cannot be replayed.
	replay  func() (*tensor.Func, error)
	layout  *layout // of the chain in run
	first   []*tensor.Array
	windows []adapt.Window // planned warmup windows
}

// tracer traces the programs of a bundle under a configuration.
type tracer struct {
	bundle   *bundle.Bundle
	cfg      Config
	capacity int
	columns  []tensor.Param
	rolled   bool // see kernels.Spec
	staged   bool // see stage

	resident *residentRows // nil unless the run program sums the rows on its device

	accelerator bool // see bundle.Env
}

func newTracer(b *bundle.Bundle, cfg Config, columns, capacity int, rolled bool) (*tracer, error) {
	in := b.LogDensity.In[1:]
	if cfg.Kernel.Traits().Variational { // a fit chooses the row indices itself
		in = in[:len(in)-len(Subsampled(b))]
	}
	if len(in) > columns {
		return nil, fmt.Errorf("model %s: the kernel %s needs all rows of a plate, and %s takes a subsample", b.Manifest.Model, cfg.Kernel, strings.TrimPrefix(in[columns].Name, "index:"))
	}
	if len(in) < columns {
		return nil, fmt.Errorf("model %s: %d data columns for a program that takes %d", b.Manifest.Model, columns, len(in))
	}
	return &tracer{bundle: b, cfg: cfg, capacity: capacity, columns: in, rolled: rolled}, nil
}

// kernel traces the programs of the configured kernel.
func (t *tracer) kernel() (*traced, error) {
	k, err := t.cfg.Kernel.find()
	if err != nil {
		return nil, err
	}
	return k.trace(t)
}

// traceKernel traces a kernel, composed with the configured Gibbs blocks if there are any.
func traceKernel[A any](t *tracer, k erasedKernel, w warmupOf[A]) (*traced, error) {
	blocks, err := t.cfg.GibbsBlocks(t.bundle)
	if err != nil {
		return nil, err
	}
	if len(blocks) > 0 {
		g, err := composeGibbs(t, k, blocks)
		if err == nil {
			err = t.cfg.addBlockStats(&g, &t.bundle.Manifest, nil)
		}
		if err != nil {
			return nil, err
		}
		return traceWith(t, erase(g), w)
	}
	if t.externalRows() {
		return traceExternal(t, k, w)
	}
	return traceWith(t, k, w)
}

// externalRows reports whether the density needs rows that are outside the programs.
func (t *tracer) externalRows() bool {
	return t.bundle.Surrogate != nil && t.bundle.Surrogate.Whole != nil
}

// sums returns the inputs that carry the sum over external rows.
func (t *tracer) sums() []tensor.Param {
	if !t.externalRows() {
		return nil
	}
	return t.bundle.Surrogate.Whole.In[1:3]
}

// env builds the environment from the trailing inputs of a program.
func (t *tracer) env(v []tensor.Value) bundle.Env {
	e := t.bundle.Manifest.DataEnv(v[len(t.sums()):])
	if t.externalRows() {
		e.Sum = bundle.Sum{Value: v[0], Gradient: v[1]}
	}
	e.Accelerator = t.accelerator
	return e
}

// traceWith traces the programs of a kernel under a warmup.
func traceWith[A any](t *tracer, k erasedKernel, w warmupOf[A]) (*traced, error) {
	return traceAdjusted(t, k, w, nil)
}

// traceExternal is traceWith for a density with external rows. The kernel requests their sum from the host, unless the run
// program has them on its device.
func traceExternal[A any](t *tracer, k erasedKernel, w warmupOf[A]) (*traced, error) {
	external := kernels.External[kernels.Located]{Kernel: k}
	if t.resident == nil {
		return traceWith(t, erase(external), w)
	}
	return traceAdjusted(t, erase(external), w, func(spec *runSpec[A]) { readResident(t, external, spec) })
}

// runSpec describes the programs of a kernel under a warmup.
type runSpec[A any] = kernels.Spec[kernels.Params, kernels.Located, A]

// traceAdjusted is traceWith. Unless it is nil, adjust changes the description of the run program, but not its chain.
func traceAdjusted[A any](t *tracer, k erasedKernel, w warmupOf[A], adjust func(*runSpec[A])) (*traced, error) {
	target := bundle.Target{LogDensity: t.bundle.LogDensity, Surrogate: t.bundle.Surrogate, Apart: t.cfg.Rows != nil}
	a, err := w.trace(t, target)
	if err != nil {
		return nil, err
	}
	spec := runSpec[A]{
		Name: string(t.cfg.Kernel), Kernel: k, Target: target, Adapt: a, Early: a.early, Float: target.Float(),
		Data: slices.Concat(t.sums(), t.columns), Env: t.env, Capacity: t.capacity, Abreast: t.cfg.Batch > 0, Rolled: t.rolled,
	}
	p, err := spec.Build()
	if err != nil {
		return nil, err
	}
	var known adapt.State
	if a.hostView != nil {
		known = a.hostView(p.Chain.Adapt)
	}
	out := &traced{
		init: p.Init, run: p.Run, refresh: func() (*tensor.Func, error) { return spec.Refresh(p) },
		layout: layoutOf(p, known), first: a.first, windows: a.windows,
	}
	if adjust != nil {
		adjusted := spec
		adjust(&adjusted)
		q, err := adjusted.Build()
		if err != nil {
			return nil, err
		}
		out.run = q.Run
	}
	if t.staged {
		out.layout.stageRequests(slices.Index(tensor.Flatten(p.Chain), stepsLeft(p.Chain.State)))
	}
	if onlyPointPersists(p.Chain.State) && out.layout.shared < 0 {
		out.replay = func() (*tensor.Func, error) { return traceReplay(spec, p.Chain.Adapt, out.layout, t.cfg.Thin) }
	}
	if a.tune != nil {
		out.tune, err = spec.BetweenWith(p, "tune", a.tuneInputs, func(key rng.Key, e bundle.Env, s kernels.Located, x A, in []tensor.Value) (A, []tensor.Value) {
			return a.tune(key, k.Given(e, s), s.Current(), x, in)
		})
	}
	return out, err
}

// Results of the start program that precede the chain.
const (
	startOK = iota
	startPosition
	startChain
)

// start traces the program that initialises a chain: (seed u64, chain u32, attempt u32, given values…, traced.first…,
// columns…) → (whether the point is valid, position, chain without buffers). begin is bundle.Bundle.Init.
func (t *tracer) start(begin *tensor.Func, k *traced) (*tensor.Func, error) {
	init := k.init
	lead := append([]tensor.Param(nil), begin.In[:len(begin.In)-len(t.columns)]...)
	n, sums := len(lead), t.sums()
	params := slices.Concat(lead, init.In[1:]) // after the position
	names := []string{"ok", "position"}
	f, err := tensor.Trace("start", init.Float, params, func(v []tensor.Value) []tensor.Value {
		columns := v[n+len(k.first)+len(sums):]
		position := begin.Apply(append(values(v[:n]), values(columns)...)...)[0]
		chain := init.Apply(append([]any{position}, values(v[n:])...)...)
		density := chain[k.layout.logDensity]
		ok := density.IsFinite().And(chain[k.layout.gradient].IsFinite().All())
		ok = ok.And(density.Abs().Lt(maxInitialDensity).Or(v[startAttempt].Convert(tensor.I32).Ge(strictStarts)))
		out := []tensor.Value{ok, position}
		for part, i := range k.layout.state {
			if !k.layout.holds(part, false, false) {
				chain[i] = ok // a placeholder, which is not read
			}
			out, names = append(out, chain[i]), append(names, init.Out[i].Name)
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	for i := range f.Out {
		f.Out[i].Name = names[i]
	}
	return f, nil
}

// transform traces the program that constrains positions to site values: (positions f[capacity, D], rows i32, old
// values [capacity, shape…] of each site…, columns…) → the values of each site, with the first rows replaced. keep
// selects results of Bundle.Constrain.
func (t *tracer) transform(keep []int, capacity int) (*tensor.Func, error) {
	constrain := t.bundle.Constrain
	params := []tensor.Param{
		{Name: "positions", DType: constrain.Float, Shape: []int{capacity, constrain.In[0].Shape[0]}}, {Name: "rows", DType: tensor.I32},
	}
	for _, i := range keep {
		p := constrain.Out[i]
		params = append(params, tensor.Param{Name: "value:" + p.Name, DType: p.DType, Shape: append([]int{capacity}, p.Shape...)})
	}
	n := len(params)
	f, err := tensor.Trace("transform", constrain.Float, append(params, t.columns...), func(v []tensor.Value) []tensor.Value {
		positions, rows, columns := v[transformPositions], v[transformRows], values(v[n:])
		carry := append([]tensor.Value{tensor.In(rows, int32(0))}, v[transformValues:n]...)
		out := tensor.WhileN(carry,
			func(c []tensor.Value) tensor.Value { return c[0].Lt(rows) },
			func(c []tensor.Value) []tensor.Value {
				row := constrain.Apply(append([]any{positions.Row(c[0])}, columns...)...)
				next := []tensor.Value{c[0].Add(int32(1))}
				for k, i := range keep {
					next = append(next, c[k+1].SetRow(c[0], row[i]))
				}
				return next
			})
		return out[1:]
	})
	if err != nil {
		return nil, err
	}
	for k, i := range keep {
		f.Out[k].Name = constrain.Out[i].Name
	}
	return f, nil
}

func values(v []tensor.Value) []any {
	out := make([]any, len(v))
	for i, x := range v {
		out[i] = x
	}
	return out
}
