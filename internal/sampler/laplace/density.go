package laplace

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
)

// maxGradients is the default of Options.StageLimit.
const maxGradients = 30_000

// ErrTooLong is the reason of a Refusal for exceeding the budget, or the limit of a part.
var ErrTooLong = errors.New("fitting the map takes too many gradients")

// evaluation is the log density at a point, with its gradients in θ and in x.
type evaluation struct {
	value         float64
	global, local []float64
}

// density evaluates a model on the host, by programs whose results are a log density and its gradient. After the
// first failure, which err records, every value is NaN.
type density struct {
	ctx              context.Context
	engine           engine.Engine
	full             *compiled.Session
	detached         *compiled.Session   // see structure.Structure.Detached; nil if there is none
	changed          []*compiled.Session // the results of change and open
	position, buffer []byte
	// count is that of the gradients so far. It may not exceed the limit of the current part, or the budget of all parts.
	count, limit, budget int
	given                [][]float64 // the user's distinct starts, in the coordinates of the structure
	err                  error

	threads []*density                              // see parallel
	forks   map[*compiled.Session]*compiled.Session // a further thread's own sessions
}

// openDensity compiles a model.
func openDensity(ctx context.Context, eng engine.Engine, run *bundle.Reduced, s *structure.Structure) (*density, error) {
	d := &density{ctx: ctx, engine: cmp.Or[engine.Engine](eng, wasm.Engine{}), limit: maxGradients, budget: math.MaxInt, position: make([]byte, 8*run.Manifest.Dimension)}
	f, err := inCoordinates(run, s.Coordinates, nil)
	if err != nil {
		return nil, err
	}
	if d.full, err = compiled.Open(d.engine, f, run.Columns); err == nil && s.Detached != nil {
		d.detached, err = compiled.Open(d.engine, s.Detached, run.Columns[:len(s.Detached.In)-2])
	}
	if err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

// standardisation is a change of coordinates after which x is nearly standard normal for every θ.
type standardisation struct {
	coordinates *tensor.Func      // like that of structure.Structure
	columns     []dataset.Column  // that it reads
	density     *compiled.Session // the model in these coordinates
	model       *problem          // in the model's coordinates
	// toModel takes x from these coordinates to the model's, and fromModel back.
	toModel, fromModel func(theta, x []float64) []float64
	// expandAt returns the problem in the coordinates that suit another mode, and that mode in them.
	expandAt func(*normal) (*problem, *mode, error)
}

// change compiles the model in other coordinates. Closing d frees the result.
func (d *density) change(run *bundle.Reduced, coordinates *tensor.Func, columns []dataset.Column) (*standardisation, error) {
	s := &standardisation{coordinates: coordinates, columns: columns}
	f, err := inCoordinates(run, coordinates, columns)
	if err == nil {
		s.density, err = compiled.Open(d.engine, f, slices.Concat(run.Columns, columns))
	}
	d.changed, d.err = append(d.changed, s.density), cmp.Or(d.err, err)
	return s, err
}

// inCoordinates returns a run's LogDensity as a function of the coordinates v of structure.Structure. It takes the given
// columns after the run's.
func inCoordinates(run *bundle.Reduced, coordinates *tensor.Func, columns []dataset.Column) (*tensor.Func, error) {
	if coordinates == nil {
		return run.LogDensity, nil
	}
	params := slices.Concat(run.LogDensity.In, dataParams(columns))
	return tensor.Trace(run.LogDensity.Name, tensor.F64, params, func(args []tensor.Value) []tensor.Value {
		env := dataEnv(slices.Concat(run.Columns, columns), args[1:])
		changed := env.Apply(coordinates, args[0])
		out := env.Apply(run.LogDensity, changed[0])
		return []tensor.Value{out[0].Add(changed[1]), pullCoordinates(env, coordinates, args[0], out[1])}
	})
}

// pullCoordinates returns the gradient in v of the log density of v, given the model's gradient in its position.
func pullCoordinates(env bundle.Env, coordinates *tensor.Func, v, gradient tensor.Value) tensor.Value {
	return pullBack(func(v tensor.Value) (position, logDet tensor.Value) {
		changed := env.Apply(coordinates, v)
		return changed[0], changed[1]
	}, v, gradient)
}

// pullBack is pullCoordinates for a change of coordinates that is yet to be traced.
func pullBack(change func(tensor.Value) (position, logDet tensor.Value), v, gradient tensor.Value) tensor.Value {
	_, pulled := grad.Of(func(v tensor.Value) tensor.Value {
		position, logDet := change(v)
		return position.Mul(gradient).Sum().Add(logDet)
	}, v)
	return pulled
}

// open compiles a further program. Closing d frees it.
func (d *density) open(f *tensor.Func, columns []dataset.Column) *compiled.Session {
	s, err := compiled.Open(d.engine, f, columns)
	d.changed, d.err = append(d.changed, s), cmp.Or(d.err, err)
	return s
}

// call runs a program on vectors, and returns its first results, which have the given sizes.
func (d *density) call(f *compiled.Session, sizes []int, args ...[]float64) (results [][]float64) {
	d.err = cmp.Or(d.err, context.Cause(d.ctx))
	f = d.own(f)
	for i, arg := range args {
		d.buffer = d.buffer[:0]
		for _, v := range arg {
			d.buffer = binary.LittleEndian.AppendUint64(d.buffer, math.Float64bits(v))
		}
		if d.err == nil {
			d.err = f.Put(i, d.buffer)
		}
	}
	if d.err == nil {
		d.err = f.Run()
	}
	for i, size := range sizes {
		if d.buffer = slices.Grow(d.buffer[:0], 8*size)[:8*size]; d.err == nil {
			d.err = f.Get(i, d.buffer)
		}
		result := make([]float64, size)
		for j := range result {
			result[j] = math.Float64frombits(binary.LittleEndian.Uint64(d.buffer[8*j:]))
		}
		if results = append(results, result); d.err != nil {
			scale(result, math.NaN())
		}
	}
	return results
}

func (d *density) close() (err error) {
	for _, t := range d.threads {
		for _, fork := range t.forks {
			err = errors.Join(err, fork.Close())
		}
	}
	for _, p := range append(d.changed, d.full, d.detached) {
		err = errors.Join(err, p.Close())
	}
	return err
}

// left returns the number of gradients that the current part may still take.
func (d *density) left() int { return min(d.limit, d.budget) - d.count }

// limited runs a part that fails if it takes more than so many gradients, and then returns ErrTooLong. Later parts fail
// too only if the budget is spent.
func (d *density) limited(gradients int, part func()) error {
	limit := d.limit
	d.limit = d.count + gradients
	part()
	err := d.err
	if d.limit = limit; errors.Is(err, ErrTooLong) && d.count < d.budget {
		d.err = nil
	}
	return err
}

// at evaluates the model.
func (p *problem) at(theta, x []float64) evaluation {
	f := p.full
	if p.standard != nil {
		f = p.standard.density
	}
	p.put(f, 0, theta, x)
	return p.run(f, len(theta))
}

// anchored returns a function of x whose Hessian at the anchor has the sparse pattern, and its gradient there. known is
// the model's gradient at the anchor.
func (p *problem) anchored(theta, anchor, known []float64) (gradient func(x []float64) []float64, atAnchor []float64) {
	f := p.detached
	if f == nil {
		return func(x []float64) []float64 { return p.at(theta, x).local }, known
	}
	p.put(f, 1, theta, anchor)
	gradient = func(x []float64) []float64 {
		p.put(f, 0, theta, x)
		return p.run(f, len(theta)).local
	}
	return gradient, gradient(anchor)
}

func (p *problem) put(f *compiled.Session, param int, theta, x []float64) {
	for i, v := range theta {
		binary.LittleEndian.PutUint64(p.position[8*int(p.order[i]):], math.Float64bits(v))
	}
	for i, at := range p.order[len(theta):] {
		binary.LittleEndian.PutUint64(p.position[8*int(at):], math.Float64bits(x[i]))
	}
	if f = p.own(f); p.err == nil {
		p.err = f.Put(param, p.position)
	}
}

func (p *problem) run(f *compiled.Session, globals int) evaluation {
	if p.err == nil && p.left() <= 0 {
		p.err = ErrTooLong
	}
	if p.err == nil {
		p.err = context.Cause(p.ctx)
	}
	if f = p.own(f); p.err == nil {
		p.count++
		p.err = f.Run()
	}
	var value [8]byte
	if p.err == nil {
		p.err = errors.Join(f.Get(0, value[:]), f.Get(1, p.position))
	}
	gradient := make([]float64, len(p.order))
	e := evaluation{math.NaN(), gradient[:globals:globals], gradient[globals:]}
	if p.err != nil {
		scale(gradient, math.NaN())
		return e
	}
	for i, at := range p.order {
		gradient[i] = math.Float64frombits(binary.LittleEndian.Uint64(p.position[8*int(at):]))
	}
	e.value = math.Float64frombits(binary.LittleEndian.Uint64(value[:]))
	return e
}
