package perdraw

// This file decides whether a run's device is worth using for a program, and vectorises the program for it.

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Resource bounds on the draws of one call, in bytes.
const (
	maxTransfer     = 64 << 20  // their arguments and results, which the host holds too
	maxIntermediate = 512 << 20 // one array on the device
)

// sessionsPerDevice lets the host read and store the draws of some calls during another.
const sessionsPerDevice = 4

// Estimates for the choice of the engine. The choice can change the last bits of the results, so it assumes a machine
// instead of looking at this one.
const (
	hostCores       = 8
	hostBoundExcess = 8        // workload's bound on a time on wasm, over the time that is measured
	startSeconds    = 4        // to load the plugin and to compile
	transferSeconds = 1 / 10e9 // of a byte, to or from pageable memory
	loopIterations  = 30       // of a loop of unknown length, such as a short ODE solve
)

// Work is the evaluation of a program for the draws of a run.
type Work struct {
	Program *tensor.Func
	Varying int              // the number of its first parameters that differ between draws
	Columns []dataset.Column // its last parameters, or nil if the caller puts them
	Chains  int
	Draws   int // of each chain
	Passes  int // over all draws
}

// Tests replace these.
var (
	openEngine = engines.Open
	devicePays = Work.pays
)

// MayHaveDevice reports whether the engine with a name may have a device, which may be a virtual one.
func MayHaveDevice(name string) bool { return engines.Named(name).Platforms != nil }

// OnDevice compiles the work for the engine that made the run, given its name, and returns that engine with one Batch for
// each thread that should feed it. A Batch is no wider than a chain is long. The caller passes them to Close.
//
// There are none if the host should do the work: the engine has no device, the host would finish sooner, this machine
// lacks the plugin or the device, or the device can't take the program.
func OnDevice(name string, w Work) (engine.Engine, []*Batch) {
	if !MayHaveDevice(name) || w.Draws == 0 {
		return nil, nil
	}
	if !devicePays(w, w.width()) {
		return nil, nil
	}
	eng, err := openEngine(name, 0)
	if err != nil || !engines.OnDevice(eng) {
		return nil, nil
	}
	return w.batchesOn(eng)
}

// OnXLA is OnDevice for work that the host can't take, as when its data exceed wasm's memory. A plugin for CPUs serves too.
func OnXLA(name string, w Work) (engine.Engine, []*Batch) {
	if !MayHaveDevice(name) || w.Draws == 0 {
		return nil, nil
	}
	eng, err := openEngine(name, 0)
	if err != nil {
		return nil, nil
	}
	return w.batchesOn(eng)
}

// batchesOn returns as many batches as the engine's devices have room for, with the temporaries of their calls.
func (w Work) batchesOn(eng engine.Engine) (engine.Engine, []*Batch) {
	first, err := w.compile(eng, w.width())
	if err != nil {
		return nil, nil
	}
	each := int64(sessionsPerDevice)
	if memory := engine.DevicesOf(eng).Memory; memory > 0 {
		each = min(each, memory/max(1, first.Evaluator.SessionBytes()))
	}
	batches := []*Batch{first}
	if each == 0 {
		_ = Close(batches) // it has computed nothing
		return nil, nil
	}
	for len(batches) < min(w.Chains, int(each)*max(1, engines.Devices(eng))) {
		next, err := first.Fork()
		if err != nil { // the device has no room for another copy of the data
			break
		}
		batches = append(batches, next)
	}
	return eng, batches
}

// Close closes a Batch and its forks, which follow it.
func Close(batches []*Batch) (err error) {
	for _, b := range slices.Backward(batches) {
		err = errors.Join(err, b.Evaluator.Close())
	}
	return err
}

// width returns the number of draws in a call. It divides a chain into calls of nearly equal size.
func (w Work) width() int {
	most := min(maxTransfer/max(1, w.transferBytes()), maxIntermediate/max(1, w.largestArray()))
	calls := ceilDiv(w.Draws, max(1, most))
	return ceilDiv(w.Draws, calls)
}

func ceilDiv(n, by int) int { return (n + by - 1) / by }

// transferBytes returns the size of one draw's arguments and results.
func (w Work) transferBytes() (bytes int) {
	for _, p := range slices.Concat(w.Program.In[:w.Varying], w.Program.Out) {
		bytes += engine.SizeOf(p)
	}
	return bytes
}

// largestArray returns the size in bytes of the largest array that differs between draws. Within a loop or a branch, any may.
func (w Work) largestArray() (largest int) {
	varies := map[*tensor.Node]bool{}
	for _, p := range w.Program.Body.Params[:w.Varying] {
		varies[p.Node()] = true
	}
	var visit func(r *tensor.Region, nested bool)
	visit = func(r *tensor.Region, nested bool) {
		for _, n := range r.Nodes {
			varies[n] = nested || len(n.Regions) > 0 || slices.ContainsFunc(n.In, func(v tensor.Value) bool { return varies[v.Node()] })
			if varies[n] && len(n.Regions) == 0 {
				largest = max(largest, tensor.NumElements(n.Shape)*n.DType.Size())
			}
			for _, inner := range n.Regions {
				visit(inner, true)
			}
		}
	}
	visit(w.Program.Body, false)
	return largest
}

// pays reports whether a device would finish sooner than the host, with its compilation and transfers. The host reads the
// draws and handles the results in either case.
func (w Work) pays(width int) bool {
	evaluations := float64(w.Passes) * float64(w.Chains) * float64(w.Draws)
	e := workload.Of(w.Program.Body, loopIterations)
	// Unlike e.Seconds, this charges a window of the rows for its own rows only.
	e.Seconds = workload.IterationSeconds.Of(w.Program.Body.Nodes...) + float64((loopIterations-1)*e.Iteration)
	host := evaluations * e.Seconds / hostBoundExcess / hostCores

	costs := engines.DeviceCosts
	transfer := transferSeconds * float64(width) * float64(w.transferBytes())
	call := costs.Call + costs.Seconds(e, width) + float64(transfer)
	return startSeconds+float64(evaluations/float64(width)*call) < host
}

// compile returns a Batch of the given width.
func (w Work) compile(eng engine.Engine, width int) (*Batch, error) {
	f, err := vmap.LanesFirst(w.Program, width, w.Varying)
	if err != nil {
		return nil, err
	}
	e, err := compiled.NewEvaluator(eng, f, w.Columns...)
	if err != nil {
		return nil, err
	}
	return newBatch(e, w.Program.In[:w.Varying], width), nil
}
