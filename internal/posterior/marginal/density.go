package marginal

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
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
	ctx      context.Context
	engine   engine.Engine
	device   *density.Device // evaluates the model's own density for the programs; nil if they contain it
	Full     *compiled.Session
	detached *compiled.Session // see structure.Structure.Detached; nil if there is none
	pass     Pass              // replaces Full, unless it is nil
	// Count is that of the gradients so far. It may not exceed the limit of the current part, or the budget of all parts.
	Count, Limit, Budget int
	Err                  error

	// Pool has the threads of Parallel. Loops that evaluate nothing may use it directly.
	Pool     *concurrent.Pool
	programs *programs
	program  *compiled.Session // see own
	session  *session
}

// Open compiles a model.
func Open(ctx context.Context, eng engine.Engine, run *bundle.Reduced, s *structure.Structure) (*Density, error) {
	return OpenWith(ctx, eng, nil, run, s)
}

// OpenWith is Open, but leaves the model's own density to a device, if that evaluates run. device may be nil.
func OpenWith(ctx context.Context, eng engine.Engine, device *density.Device, run *bundle.Reduced, s *structure.Structure) (_ *Density, err error) {
	d := &Density{ctx: ctx, engine: cmp.Or(eng, engines.Host()), device: device.For(run), Limit: MaxGradients, Budget: math.MaxInt, programs: &programs{}}
	if d.Full, err = d.openInCoordinates(run, s.Coordinates, nil); err == nil && s.Detached != nil {
		d.detached = d.OpenHoisted(s.Detached, run.Columns)
		err = d.Err
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func (d *Density) compile(f *tensor.Func, columns []dataset.Column) (*compiled.Session, error) {
	return d.programs.add(compiled.Open(d.engine, f, columns))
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
	var err error
	s.density, err = d.openInCoordinates(run, coordinates, columns)
	d.Err = cmp.Or(d.Err, err)
	return s, err
}

// Open compiles a further program. Closing d frees it.
func (d *Density) Open(f *tensor.Func, columns []dataset.Column) *compiled.Session {
	s, err := d.compile(f, columns)
	d.Err = cmp.Or(d.Err, err)
	return s
}

// Call runs a program on vectors, and returns its first results, which have the given sizes.
func (d *Density) Call(f *compiled.Session, sizes []int, args ...[]float64) (results [][]float64) {
	d.Err = cmp.Or(d.Err, context.Cause(d.ctx))
	s := d.own(f)
	for i := 0; i < len(args) && d.Err == nil; i++ {
		raw := s.scratch(len(args[i]))
		for j, v := range args[i] {
			binary.LittleEndian.PutUint64(raw[8*j:], math.Float64bits(v))
		}
		d.Err = s.Put(i, raw)
	}
	if d.Err == nil {
		d.Err = s.Run()
	}
	if len(sizes) > 1 && sizes[0] == 1 { // a log density and its gradient
		concurrent.Gradients(1)
	}
	for i, size := range sizes {
		if d.Err == nil {
			d.Err = s.Get(i, s.scratch(size))
		}
		if d.Err != nil {
			results = append(results, slices.Repeat([]float64{math.NaN()}, size))
			continue
		}
		result, raw := make([]float64, size), s.scratch(size)
		for j := range result {
			result[j] = math.Float64frombits(binary.LittleEndian.Uint64(raw[8*j:]))
		}
		results = append(results, result)
	}
	return results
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
		return p.makePass(theta, x)[0]
	}
	f := p.Full
	if p.Standard != nil {
		f = p.Standard.density
	}
	p.put(f, 0, theta, x)
	return p.run(f, len(theta))
}

// atBoth evaluates the model at two values of x, side by side.
func (p *Problem) atBoth(theta, x, y []float64) (atX, atY evaluation) {
	if p.pass != nil {
		at := p.makePass(theta, slices.CompactFunc([][]float64{x, y}, slices.Equal)...)
		return at[0], at[len(at)-1]
	}
	at := Collect(p, 2, func(p *Problem, i int) evaluation { return p.At(theta, [][]float64{x, y}[i]) })
	return at[0], at[1]
}

// Anchored returns the gradient at x of a function whose Hessian at the anchor has the sparse pattern.
func (p *Problem) Anchored(theta, anchor, x []float64) []float64 {
	if p.detached == nil {
		return p.At(theta, x).Local
	}
	p.put(p.detached, 0, theta, x)
	p.put(p.detached, 1, theta, anchor)
	return p.run(p.detached, len(theta)).Local
}

func (p *Problem) put(f *compiled.Session, param int, theta, x []float64) {
	s := p.own(f)
	if p.Err != nil {
		return
	}
	position := s.scratch(len(p.Order))
	for i, v := range theta {
		binary.LittleEndian.PutUint64(position[8*int(p.Order[i]):], math.Float64bits(v))
	}
	for i, at := range p.Order[len(theta):] {
		binary.LittleEndian.PutUint64(position[8*int(at):], math.Float64bits(x[i]))
	}
	p.Err = s.Put(param, position)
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
		concurrent.Gradients(1)
	}
	return d.Err == nil
}

func (p *Problem) run(f *compiled.Session, globals int) evaluation {
	s := p.own(f)
	if p.charge() {
		p.Err = s.Run()
	}
	var value [8]byte
	var raw []byte
	if p.Err == nil {
		raw = s.scratch(len(p.Order))
		p.Err = errors.Join(s.Get(0, value[:]), s.Get(1, raw))
	}
	gradient := make([]float64, len(p.Order))
	e := evaluation{math.NaN(), gradient[:globals:globals], gradient[globals:]}
	if p.Err != nil {
		vec.Scale(gradient, math.NaN())
		return e
	}
	for i, at := range p.Order {
		gradient[i] = math.Float64frombits(binary.LittleEndian.Uint64(raw[8*int(at):]))
	}
	e.Value = math.Float64frombits(binary.LittleEndian.Uint64(value[:]))
	return e
}
