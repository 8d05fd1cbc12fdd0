package laplace

import (
	"context"
	"encoding/binary"
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
)

// maxGradients bounds the cost of a fit. It is about a tenth of what four default NUTS chains spend on these models.
const maxGradients = 30_000

var errTooLong = errors.New("fitting the map takes too many gradients")

// evaluation is the log density at a point, with its gradients in θ and in x.
type evaluation struct {
	value         float64
	global, local []float64
}

// density evaluates a model on the host. After the first failure, which err records, every value is NaN.
type density struct {
	ctx          context.Context
	full         *hostProgram
	detached     *hostProgram // see structure.Structure.Detached; nil if there is none
	position     []byte
	count, limit int // of gradients
	err          error
}

// hostProgram is a compiled program whose results are a log density and its gradient.
type hostProgram struct {
	exe     *compiled.Func
	session engine.Session
}

func compile(f *tensor.Func, columns []dataset.Column) (*hostProgram, error) {
	data := make([][]byte, len(columns))
	for i, c := range columns {
		data[i] = c.Bytes
	}
	exe, err := compiled.Compile(wasm.Engine{}, f, data, engine.Options{}, nil)
	if err != nil {
		return nil, err
	}
	session, err := exe.NewSession()
	if err != nil {
		return nil, errors.Join(err, exe.Close())
	}
	return &hostProgram{exe, session}, nil
}

func (p *hostProgram) close() error {
	if p == nil {
		return nil
	}
	return errors.Join(p.session.Close(), p.exe.Close())
}

// openDensity compiles a model.
func openDensity(ctx context.Context, run *bundle.Reduced, s *structure.Structure) (*density, error) {
	d := &density{ctx: ctx, limit: maxGradients, position: make([]byte, 8*run.Manifest.Dimension)}
	f, err := inCoordinates(run, s.Coordinates)
	if err != nil {
		return nil, err
	}
	if d.full, err = compile(f, run.Columns); err == nil && s.Detached != nil {
		d.detached, err = compile(s.Detached, run.Columns[:len(s.Detached.In)-2])
	}
	if err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

// inCoordinates returns a run's LogDensity as a function of the coordinates v of structure.Structure.
func inCoordinates(run *bundle.Reduced, coordinates *tensor.Func) (*tensor.Func, error) {
	if coordinates == nil {
		return run.LogDensity, nil
	}
	return tensor.TraceLike(run.LogDensity, func(args []tensor.Value) []tensor.Value {
		env := run.Manifest.DataEnv(args[1:])
		changed := env.Apply(coordinates, args[0])
		out := env.Apply(run.LogDensity, changed[0])
		return []tensor.Value{out[0].Add(changed[1]), pullCoordinates(env, coordinates, args[0], out[1])}
	})
}

// pullCoordinates returns the gradient in v of the log density of v, given the model's gradient in its position.
func pullCoordinates(env bundle.Env, coordinates *tensor.Func, v, gradient tensor.Value) tensor.Value {
	_, pulled := grad.Of(func(v tensor.Value) tensor.Value {
		changed := env.Apply(coordinates, v)
		return changed[0].Mul(gradient).Sum().Add(changed[1])
	}, v)
	return pulled
}

func (d *density) close() error { return errors.Join(d.full.close(), d.detached.close()) }

// at evaluates the model.
func (p *problem) at(theta, x []float64) evaluation {
	p.put(p.full, 0, theta, x)
	return p.run(p.full, len(theta))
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

func (p *problem) put(f *hostProgram, param int, theta, x []float64) {
	for i, v := range theta {
		binary.LittleEndian.PutUint64(p.position[8*int(p.order[i]):], math.Float64bits(v))
	}
	for i, at := range p.order[len(theta):] {
		binary.LittleEndian.PutUint64(p.position[8*int(at):], math.Float64bits(x[i]))
	}
	if p.err == nil {
		p.err = f.session.Put(param, p.position)
	}
}

func (p *problem) run(f *hostProgram, globals int) evaluation {
	if p.count++; p.err == nil && p.count > p.limit {
		p.err = errTooLong
	}
	if p.err == nil {
		p.err = context.Cause(p.ctx)
	}
	if p.err == nil {
		p.err = f.session.Run()
	}
	var value [8]byte
	if p.err == nil {
		p.err = errors.Join(f.session.Get(0, value[:]), f.session.Get(1, p.position))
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
