package density

// This file evaluates a log density and its gradient on a GPU or TPU, by one program that all stages share.

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A Device evaluates a log density at a batch of positions, one in each lane. Positions that goroutines ask for at about the
// same time share a call. It is safe for concurrent use, and holds nothing until it is started or asked.
//
// A result depends on its position alone. Lanes don't read each other, but a compiler may round the first lane otherwise than the
// last, so a hash of the position chooses the lane.
type Device struct {
	Lanes int
	// Seconds is a static estimate of the time of a call.
	Seconds float64

	engine engine.Engine
	form   *bundle.Reduced // that it compiles
	serves *bundle.Reduced // the same density, as the host would evaluate it

	mu    sync.Mutex
	queue *laneQueue // nil unless it is open
}

// OfferDevice sets Device. form is Run without the order and the parts that its rows have for a CPU.
func (d *Density) OfferDevice(eng engine.Engine, form *bundle.Reduced, lanes int, seconds float64) {
	d.Device = &Device{Lanes: lanes, Seconds: seconds, engine: eng, form: form, serves: d.Run}
}

// For returns d if run is the density that it evaluates, and otherwise nil. d may be nil.
func (d *Device) For(run *bundle.Reduced) *Device {
	if d == nil || d.serves != run {
		return nil
	}
	return d
}

// Start begins to compile, in the background.
func (d *Device) Start() { d.started() }

func (d *Device) started() *laneQueue {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.queue == nil {
		d.queue = startLaneQueue(d.Lanes, d.open)
	}
	return d.queue
}

// Close frees the program, once all evaluations have returned. Further ones open it again. d may be nil.
func (d *Device) Close() error {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.queue == nil {
		return nil
	}
	err := d.queue.close()
	d.queue = nil
	return err
}

// An Evaluation is a position with its results, as an engine has them: f64[D], f64[] and f64[D].
type Evaluation struct {
	Position, Value []byte
	Gradient        []byte // nil if it is not wanted
}

// Evaluate fills in the results of some evaluations. A failure is marked as the machine's trouble: a measurement that recorded
// it as a finding would give the run another plan.
func (d *Device) Evaluate(evaluations ...Evaluation) error {
	requests := make([]request, len(evaluations))
	for i, e := range evaluations {
		requests[i] = request{Evaluation: e, lane: int(crc32.ChecksumIEEE(e.Position) % uint32(d.Lanes))}
	}
	return trouble.Mark(trouble.Memory, "the device can't evaluate the model", d.started().submit(requests))
}

// Values returns the density as Values. Closing them closes d.
func (d *Device) Values() *Values {
	at := func(xs [][]float64) ([]float64, error) {
		evaluations := make([]Evaluation, len(xs))
		for i, x := range xs {
			evaluations[i] = Evaluation{Position: engine.Bytes(tensor.ArrayOf(tensor.F64, []int{len(x)}, x)), Value: make([]byte, 8)}
		}
		err := d.Evaluate(evaluations...)
		values := make([]float64, len(xs))
		for i, e := range evaluations {
			values[i] = math.Float64frombits(binary.LittleEndian.Uint64(e.Value))
		}
		return values, err
	}
	return &Values{at: at, close: d.Close}
}

// batchProgram is the compiled density: (positions f64[lanes, D], columns…) → (values f64[lanes], gradients f64[lanes, D]).
type batchProgram struct {
	*compiled.Session
	positions, values, gradients []byte
}

func (d *Device) open() (laneProgram, error) {
	f, err := vmap.LanesFirst(d.form.LogDensity, d.Lanes, 1)
	if err != nil {
		return nil, err
	}
	f.Name = "log densities"
	session, err := compiled.Open(d.engine, simplify.Exact(f), d.form.Columns)
	if err != nil {
		return nil, err
	}
	size := engine.SizeOf(f.In[0])
	return &batchProgram{Session: session, positions: make([]byte, size), values: make([]byte, 8*d.Lanes), gradients: make([]byte, size)}, nil
}

// call evaluates requests for different lanes. The other lanes repeat their last positions.
func (p *batchProgram) call(requests []request) error {
	wantsGradients := false
	for _, r := range requests {
		copy(p.positions[r.lane*len(r.Position):], r.Position)
		wantsGradients = wantsGradients || r.Gradient != nil
	}
	if err := p.Put(0, p.positions); err != nil {
		return err
	}
	if err := p.Run(); err != nil {
		return err
	}
	err := p.Get(0, p.values)
	if wantsGradients {
		err = errors.Join(err, p.Get(1, p.gradients))
	}
	for _, r := range requests {
		copy(r.Value, p.values[8*r.lane:])
		copy(r.Gradient, p.gradients[r.lane*len(r.Position):])
	}
	return err
}
