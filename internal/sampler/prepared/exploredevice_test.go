package prepared

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"reflect"
	"sync/atomic"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// fakeDevice is wasm, so that its results can be compared bit by bit.
type fakeDevice struct {
	wasm.Engine
	unevenLanes     bool  // it rounds each lane's value in its own way
	failsAfter      int64 // calls, unless it is 0
	programs, calls atomic.Int64
}

var errFakeDevice = errors.New("illegal address")

func (e *fakeDevice) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	e.programs.Add(1)
	x, err := e.Engine.Compile(f, opt)
	return fakeProgram{Executable: x, device: e}, err
}

type fakeProgram struct {
	engine.Executable
	device *fakeDevice
}

func (x fakeProgram) NewSession() (engine.Session, error) {
	s, err := x.Executable.NewSession()
	return fakeSession{Session: s, device: x.device}, err
}

type fakeSession struct {
	engine.Session
	device *fakeDevice
}

func (s fakeSession) Run() error {
	if calls := s.device.calls.Add(1); calls == s.device.failsAfter {
		return errFakeDevice
	}
	return s.Session.Run()
}

func (s fakeSession) Get(result int, dst []byte) error {
	err := s.Session.Get(result, dst)
	for lane := 0; s.device.unevenLanes && result == 0 && lane < len(dst)/8; lane++ {
		value := math.Float64frombits(binary.LittleEndian.Uint64(dst[8*lane:]))
		binary.LittleEndian.PutUint64(dst[8*lane:], math.Float64bits(value*(1+0x1p-50*float64(lane))))
	}
	return err
}

// plannedOnDevice is New with a device, whether or not that pays. It may be nil.
func plannedOnDevice(device *fakeDevice, m modeldata.Model) (_ *Sampler, err error) {
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", "split", new(uint64(3))
	b := &builder{Sampler: orPanic(compile(cfg, m))}
	if err := b.deriveFacts(); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.explorer.Close()) }()
	if device != nil {
		orPanic(b.Posterior()).OfferDevice(device, b.base, 4, 1e-3)
	}
	if err := b.decide(); err != nil {
		return nil, err
	}
	b.modeSearch = b.explorer.ModeSearch
	return b.Sampler, b.build()
}

// deviceModels get each kind of map.
func deviceModels() map[plan.Attempt]modeldata.Model {
	y := []float64{0.3, -1.2, 0.8, 2.1, -0.4, 1.5, 0.1, -0.7, 1.1, -1.9, 0.6, 0.2}
	correlated := orPanic(model.New("effects", tensor.F64, func(c *model.Context, d struct{ Y tensor.Value }) {
		scales := c.Plate("term", 3).Sample("scale", dist.HalfNormal(1))
		factor := c.Sample("factor", dist.LKJCholesky(3, 2))
		means := testmodels.Standard(c, "z", 4, 3).MatMul(factor.Transpose(1, 0)).Mul(scales)
		c.Plate("row", len(y)).Observe("y", dist.Normal(means.Reshape(len(y)), 1), d.Y)
	}, model.Data{"y": y}))
	counts := orPanic(model.New("counts", tensor.F64, countModel, countData(64, 1)))
	return map[plan.Attempt]modeldata.Model{plan.FirstBlock: {Model: correlated}, plan.FirstRegression: {Model: counts}}
}

// TestExploringOnADevice checks that one program serves the audit and the fit, which find what they do on the host.
func TestExploringOnADevice(t *testing.T) {
	for attempt, m := range deviceModels() {
		device := &fakeDevice{}
		want, got := orPanic(plannedOnDevice(nil, m)), orPanic(plannedOnDevice(device, m))
		if !want.UsesMap || want.Attempt != attempt {
			t.Fatalf("want attempt %d: %s", attempt, want.Record().Summary)
		}
		if !bytes.Equal(got.Config.Map.Text, want.Config.Map.Text) || !reflect.DeepEqual(got.modeSearch, want.modeSearch) {
			t.Errorf("attempt %d: the map or the modes differ from the host's", attempt)
		}
		programs, calls, gradients := device.programs.Load(), device.calls.Load(), int64(got.Facts.Maps[attempt].Gradients)
		if programs != 1 || 2*4*calls < gradients { // some are those of a block map's parts
			t.Errorf("attempt %d: %d programs and %d calls of 4 lanes, for %d gradients", attempt, programs, calls, gradients)
		}

		onHost, onDevice := orPanic(want.OpenLogDensity()), orPanic(got.OpenLogDensity())
		x := probePosition(got.Facts.Dimension)
		if a, b := onDevice.At(x), onHost.At(x); math.Abs(a-b) > 1e-12*math.Abs(b) || device.calls.Load() != calls+1 {
			t.Errorf("attempt %d: the checks get %v in %d calls, and %v on the host", attempt, a, device.calls.Load()-calls, b)
		}
		if err := errors.Join(onHost.Close(), onDevice.Close()); err != nil {
			t.Error(err)
		}
	}
}

// TestUnevenLanes checks that the order in which threads reach a device changes nothing, even if its lanes round differently.
func TestUnevenLanes(t *testing.T) {
	m := deviceModels()[plan.FirstRegression]
	first, second := orPanic(plannedOnDevice(&fakeDevice{unevenLanes: true}, m)), orPanic(plannedOnDevice(&fakeDevice{unevenLanes: true}, m))
	if !bytes.Equal(first.Config.Map.Text, second.Config.Map.Text) || !reflect.DeepEqual(first.modeSearch, second.modeSearch) {
		t.Error("the same seed gives another map, or other modes")
	}
}

// TestFailingDevice checks that a device's failure ends the run, and does not give it another sampler.
func TestFailingDevice(t *testing.T) {
	m := deviceModels()[plan.FirstBlock]
	whole := &fakeDevice{}
	orPanic(plannedOnDevice(whole, m))
	for _, calls := range []int64{1, whole.calls.Load() / 2} {
		if _, err := plannedOnDevice(&fakeDevice{failsAfter: calls}, m); !errors.Is(err, errFakeDevice) {
			t.Errorf("a failure in call %d gives %v", calls, err)
		}
	}
}
