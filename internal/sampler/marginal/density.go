package marginal

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MaxGradients is the default of Density.Limit.
const MaxGradients = 30_000

// ErrTooLong says that a Density has reached its Budget, or the Limit of a part.
var ErrTooLong = errors.New("fitting the map takes too many gradients")

// evaluation is the log density at a point, with its gradients in θ and in x.
type evaluation struct {
	Value         float64
	Global, Local []float64
}

// Density evaluates a model on the host, by programs whose results are a log density and its gradient. After the
// first failure, which Err records, every value is NaN.
type Density struct {
	ctx              context.Context
	engine           engine.Engine
	Full             *compiled.Session
	detached         *compiled.Session   // see structure.Structure.Detached; nil if there is none
	changed          []*compiled.Session // the results of Change and Open
	pass             Pass                // replaces Full, unless it is nil
	position, buffer []byte
	// Count is that of the gradients so far. It may not exceed the limit of the current part, or the budget of all parts.
	Count, Limit, Budget int
	Err                  error

	threads []*Density                              // see Parallel
	forks   map[*compiled.Session]*compiled.Session // a further thread's own sessions
}

// Open compiles a model.
func Open(ctx context.Context, eng engine.Engine, run *bundle.Reduced, s *structure.Structure) (*Density, error) {
	d := &Density{ctx: ctx, engine: cmp.Or[engine.Engine](eng, wasm.Engine{}), Limit: MaxGradients, Budget: math.MaxInt, position: make([]byte, 8*run.Manifest.Dimension)}
	f, err := inCoordinates(run, s.Coordinates, nil)
	if err != nil {
		return nil, err
	}
	if d.Full, err = compiled.Open(d.engine, f, run.Columns); err == nil && s.Detached != nil {
		d.detached, err = compiled.Open(d.engine, s.Detached, run.Columns[:len(s.Detached.In)-2])
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// A Pass evaluates the log density and its gradient on rows that don't fit in memory.
type Pass func(position []float64) (value float64, gradient []float64, err error)

// OfPass returns the density that a pass evaluates. Problems on it must have the position's own coordinates, and no threads.
func OfPass(ctx context.Context, pass Pass) *Density {
	return &Density{ctx: ctx, pass: pass, Limit: MaxGradients, Budget: math.MaxInt}
}

// standardisation is a change of coordinates after which x is nearly standard normal for every θ.
type standardisation struct {
	Coordinates *tensor.Func      // like that of structure.Structure
	Columns     []dataset.Column  // that it reads
	density     *compiled.Session // the model in these coordinates
}

// Change compiles the model in other coordinates. Closing d frees the result.
func (d *Density) Change(run *bundle.Reduced, coordinates *tensor.Func, columns []dataset.Column) (*standardisation, error) {
	s := &standardisation{Coordinates: coordinates, Columns: columns}
	f, err := inCoordinates(run, coordinates, columns)
	if err == nil {
		s.density, err = compiled.Open(d.engine, f, slices.Concat(run.Columns, columns))
	}
	d.changed, d.Err = append(d.changed, s.density), cmp.Or(d.Err, err)
	return s, err
}

// Open compiles a further program. Closing d frees it.
func (d *Density) Open(f *tensor.Func, columns []dataset.Column) *compiled.Session {
	s, err := compiled.Open(d.engine, f, columns)
	d.changed, d.Err = append(d.changed, s), cmp.Or(d.Err, err)
	return s
}

// Call runs a program on vectors, and returns its first results, which have the given sizes.
func (d *Density) Call(f *compiled.Session, sizes []int, args ...[]float64) (results [][]float64) {
	d.Err = cmp.Or(d.Err, context.Cause(d.ctx))
	f = d.own(f)
	for i, arg := range args {
		d.buffer = d.buffer[:0]
		for _, v := range arg {
			d.buffer = binary.LittleEndian.AppendUint64(d.buffer, math.Float64bits(v))
		}
		if d.Err == nil {
			d.Err = f.Put(i, d.buffer)
		}
	}
	if d.Err == nil {
		d.Err = f.Run()
	}
	for i, size := range sizes {
		if d.buffer = slices.Grow(d.buffer[:0], 8*size)[:8*size]; d.Err == nil {
			d.Err = f.Get(i, d.buffer)
		}
		result := make([]float64, size)
		for j := range result {
			result[j] = math.Float64frombits(binary.LittleEndian.Uint64(d.buffer[8*j:]))
		}
		if results = append(results, result); d.Err != nil {
			vec.Scale(result, math.NaN())
		}
	}
	return results
}

// Close frees all programs.
func (d *Density) Close() (err error) {
	for _, t := range d.threads {
		for _, fork := range t.forks {
			err = errors.Join(err, fork.Close())
		}
	}
	for _, p := range append(d.changed, d.Full, d.detached) {
		err = errors.Join(err, p.Close())
	}
	return err
}

// Left returns the number of gradients that the current part may still take.
func (d *Density) Left() int { return min(d.Limit, d.Budget) - d.Count }

// Limited runs a part that fails if it takes more than so many gradients, and then returns ErrTooLong. Later parts fail
// too only if the budget is spent.
func (d *Density) Limited(gradients int, part func()) error {
	limit := d.Limit
	d.Limit = d.Count + gradients
	part()
	err := d.Err
	if d.Limit = limit; errors.Is(err, ErrTooLong) && d.Count < d.Budget {
		d.Err = nil
	}
	return err
}

// At evaluates the model.
func (p *Problem) At(theta, x []float64) evaluation {
	if p.pass != nil {
		return p.makePass(theta, x)
	}
	f := p.Full
	if p.Standard != nil {
		f = p.Standard.density
	}
	p.put(f, 0, theta, x)
	return p.run(f, len(theta))
}

// Anchored returns a function of x whose Hessian at the anchor has the sparse pattern, and its gradient there. known is
// the model's gradient at the anchor.
func (p *Problem) Anchored(theta, anchor, known []float64) (gradient func(x []float64) []float64, atAnchor []float64) {
	f := p.detached
	if f == nil {
		return func(x []float64) []float64 { return p.At(theta, x).Local }, known
	}
	p.put(f, 1, theta, anchor)
	gradient = func(x []float64) []float64 {
		p.put(f, 0, theta, x)
		return p.run(f, len(theta)).Local
	}
	return gradient, gradient(anchor)
}

func (p *Problem) put(f *compiled.Session, param int, theta, x []float64) {
	for i, v := range theta {
		binary.LittleEndian.PutUint64(p.position[8*int(p.Order[i]):], math.Float64bits(v))
	}
	for i, at := range p.Order[len(theta):] {
		binary.LittleEndian.PutUint64(p.position[8*int(at):], math.Float64bits(x[i]))
	}
	if f = p.own(f); p.Err == nil {
		p.Err = f.Put(param, p.position)
	}
}

// charge counts a gradient, and reports whether it may be evaluated.
func (d *Density) charge() bool {
	if d.Err == nil && d.Left() <= 0 {
		d.Err = ErrTooLong
	}
	if d.Err == nil {
		d.Err = context.Cause(d.ctx)
	}
	if d.Err == nil {
		d.Count++
	}
	return d.Err == nil
}

func (p *Problem) makePass(theta, x []float64) evaluation {
	var value float64
	var gradient []float64
	if p.charge() {
		value, gradient, p.Err = p.pass(p.Joined(theta, x))
	}
	if p.Err != nil {
		value = math.NaN()
		gradient = slices.Repeat([]float64{value}, len(p.Order))
	}
	gradient = vec.Permuted(gradient, p.Order)
	k := len(theta)
	return evaluation{Value: value, Global: gradient[:k:k], Local: gradient[k:]}
}

func (p *Problem) run(f *compiled.Session, globals int) evaluation {
	if f = p.own(f); p.charge() {
		p.Err = f.Run()
	}
	var value [8]byte
	if p.Err == nil {
		p.Err = errors.Join(f.Get(0, value[:]), f.Get(1, p.position))
	}
	gradient := make([]float64, len(p.Order))
	e := evaluation{math.NaN(), gradient[:globals:globals], gradient[globals:]}
	if p.Err != nil {
		vec.Scale(gradient, math.NaN())
		return e
	}
	for i, at := range p.Order {
		gradient[i] = math.Float64frombits(binary.LittleEndian.Uint64(p.position[8*int(at):]))
	}
	e.Value = math.Float64frombits(binary.LittleEndian.Uint64(value[:]))
	return e
}
