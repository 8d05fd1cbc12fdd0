package xla_test

// This file checks tables that live on virtual devices, whole or in blocks.

import (
	"errors"
	"math"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/pass/passtest"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// tableOnDevices returns the pass's program and table for some rows of groupedModel, and the engine of virtual devices.
func tableOnDevices(t *testing.T, devices string, rows int) (engine.Engine, *pass.Program, shards.Table) {
	t.Helper()
	cfg := onVirtual(t, devices)
	cfg.ShareRows = plan.Yes
	p := groupedPlan(t, cfg, rows)
	s := p.Run.Surrogate
	columns, err := pass.NamedColumns(p.Run.Columns, s.Columns)
	if err != nil {
		t.Fatal(err)
	}
	table, err := shards.Of(columns)
	if err != nil {
		t.Fatal(err)
	}
	return p.Engines.Main, &pass.Program{Density: s.Sum, AnyRows: s.AnyRows, Columns: s.Columns, Often: pass.Gradient}, table
}

func groupedPositions(count int) (positions [][]float64) {
	for i := range count {
		positions = append(positions, []float64{0.1, 0.2, 0.3, float64(i) / 10})
	}
	return positions
}

// TestChainsAreABatch checks passes of several positions against the interpreter: by shards without a device, in one block
// that takes two transfers, and in blocks of two heights.
func TestChainsAreABatch(t *testing.T) {
	for devices, shards := range map[string]int{"": 1, "1x70MB": 7, "2x12MB": 1} {
		eng, program, table := tableOnDevices(t, devices, shards*pass.ShardRows+101)
		if !passtest.Check(t, eng, program, table, groupedPositions(10)) {
			t.Errorf("devices %q: there is no force", devices)
		}
	}
}

// TestBlocksStayOnDevices checks that a second pass copies only the blocks for which the devices have no room, and that the
// number of devices changes no bit.
func TestBlocksStayOnDevices(t *testing.T) {
	const rows = 12*pass.ShardRows + 5
	var first []pass.Sum
	for _, c := range []struct {
		devices string
		allStay bool
	}{{"1x32MB", false}, {"3x32MB", true}, {"4x32MB", true}} {
		eng, program, table := tableOnDevices(t, c.devices, rows)
		holder, err := pass.Local(eng, program, table, 1)
		if err != nil {
			t.Fatal(err)
		}
		var sums []pass.Sum
		var copied int64
		for range 2 {
			before := engines.Usage(eng).BytesToDevice
			if sums, err = holder.Sums(t.Context(), pass.Gradient, groupedPositions(2)); err != nil {
				t.Fatal(err)
			}
			copied = engines.Usage(eng).BytesToDevice - before
		}
		if first == nil {
			first = sums
		}
		if holder.Resident() != nil || (copied < pass.ShardRows) != c.allStay || !reflect.DeepEqual(sums, first) {
			t.Errorf("%s: %d bytes were copied, and the sums are %v; want %v", c.devices, copied, sums, first)
		}
		for device, used := range eng.(engine.Metered).Usage() {
			if used.Calls == 0 {
				t.Errorf("%s: device %d was idle", c.devices, device)
			}
		}
		if err := holder.Close(); err != nil {
			t.Error(err)
		}
		if held := eng.(engine.Metered).MemoryInUse(0); held != 0 {
			t.Errorf("%s: %d bytes remain on the first device", c.devices, held)
		}
	}
}

// TestResidentChains checks that chains over a table on the device make the draws of wasm up to rounding, without a call for
// each step, and the same bits on two devices and when they are extended.
func TestResidentChains(t *testing.T) {
	const draws = 40
	for _, c := range []struct {
		kernel, stepPrecision string
		tolerance             float64 // a posterior sd is 0.05
	}{{"nuts", "", 1e-6}, {"split", "f32", 1e-3}} {
		t.Run(c.kernel, func(t *testing.T) {
			m := groupedModel(t, 3000)
			var dir string // of the last run
			sample := func(devices string, draws int) *local.Result {
				cfg := onVirtual(t, devices)
				if devices == "" {
					cfg.Engine = "wasm"
				}
				cfg.Kernel, cfg.Chains, cfg.Draws, cfg.ShareRows, cfg.Reduce = c.kernel, 3, draws, plan.Yes, false
				dir = filepath.Join(t.TempDir(), "run")
				cfg.Dir = dir
				if c.kernel == "nuts" {
					cfg.Warmup, cfg.StepSize = 0, 0.01
				} else {
					cfg.HalveSteps, cfg.TargetAccept = "", 0.9999 // so that a draw has several steps
				}
				r, err := local.Run(t.Context(), cfg, m, nil)
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { r.Draws.Close() })
				return r
			}
			onOne := sample("1x200MB", draws)
			run := onOne.Draws.Run()
			if steps := run.Counts.Leapfrogs / 3; run.Device.Calls > steps/2 {
				t.Errorf("%d calls for %d steps", run.Device.Calls, steps)
			}
			if c.stepPrecision != "" && run.Settings.StepPrecision != c.stepPrecision {
				t.Errorf("the steps have the precision %q", run.Settings.StepPrecision)
			}
			got := localtest.Elements(t, onOne.Draws, "b", 0)
			want := localtest.Elements(t, sample("", draws).Draws, "b", 0)
			if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) < c.tolerance }) {
				t.Errorf("the draws are %v, and %v on wasm", got, want)
			}
			sample("2x200MB", draws/2)
			extended, err := local.Extend(t.Context(), dir, draws/2, m, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer extended.Draws.Close()
			if again := localtest.Elements(t, extended.Draws, "b", 0); !slices.Equal(again, got) {
				t.Errorf("extended on two devices, the draws are %v; want %v", again, got)
			}
		})
	}
}

// TestTableIsUploadedOnce checks that the stages of a run share one copy of its table, and that they free it.
func TestTableIsUploadedOnce(t *testing.T) {
	const rows, tableBytes = 40_000, 40_000 * 20
	cfg := onVirtual(t, "1x200MB")
	cfg.ShareRows = plan.Yes
	p := groupedPlan(t, cfg, rows)
	eng := p.Engines.Main
	var residence pass.Residence
	var copied []int64
	for stage := range 3 {
		before := engines.Usage(eng).BytesToDevice
		holder, err := residence.NewPass(eng, p.Run.Surrogate, p.Run.Columns, nil, 1)
		if err != nil {
			t.Fatal(err)
		}
		_, err = holder.Sums(t.Context(), pass.Value, groupedPositions(1))
		if stage == 1 {
			err = errors.Join(err, residence.Vacate())
		}
		if err = errors.Join(err, holder.Close()); err != nil {
			t.Fatal(err)
		}
		copied = append(copied, engines.Usage(eng).BytesToDevice-before)
	}
	if copied[0] < tableBytes/2 || copied[0] > tableBytes+1000 || copied[1] > 1000 || copied[2] != copied[0] {
		t.Errorf("the stages copied %v bytes", copied)
	}
	if err := residence.Vacate(); err != nil || eng.(engine.Metered).MemoryInUse(0) != 0 {
		t.Errorf("%d bytes remain on the device; error %v", eng.(engine.Metered).MemoryInUse(0), err)
	}
}

// TestLargeZerosDoNotCross checks that a program can write into a large array that the host has never held.
func TestLargeZerosDoNotCross(t *testing.T) {
	const length = 8 << 20
	onVirtual(t, "1")
	eng, err := engines.Open("xla:cpu", 0)
	if err != nil {
		t.Fatal(err)
	}
	in := []tensor.Param{{Name: "array", DType: tensor.F64, Shape: []int{length}}}
	f, err := tensor.Trace("count", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Add(1.0), v[0].Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	x, err := eng.Compile(f, engine.Options{Donate: []engine.Donation{{In: 0, Out: 0}}})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	s, err := x.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	sum := make([]byte, 8)
	if err := errors.Join(s.Run(), s.Run(), s.Get(1, sum)); err != nil {
		t.Fatal(err)
	}
	if got, copied := tensor.F64.Float(sum), engines.Usage(eng).BytesToDevice; got != length || copied > 0 {
		t.Errorf("the second run sums to %v, and %d bytes were copied", got, copied)
	}
}

// TestFullDeviceIsNoFinding checks that a pass that runs out of memory ends the run, and doesn't cost it its map.
func TestFullDeviceIsNoFinding(t *testing.T) {
	cfg := onVirtual(t, "1x1MB")
	cfg.Kernel = plan.KernelAuto
	if _, err := prepared.New(cfg, groupedModel(t, 600_000)); !errors.Is(err, engine.ErrOutOfMemory) {
		t.Errorf("the plan's error is %v", err)
	}
}
