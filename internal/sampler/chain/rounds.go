package chain

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Rounds runs the tasks of a lockstep warmup on this machine, as many per call as the program's packs have lanes. It
// implements lockstep.Map, and is safe for concurrent use.
type Rounds struct {
	p        *Program
	programs [lockstep.Programs]*compiled.Func
	free     chan *RoundSession // one per thread

	mu      sync.Mutex // guards the fields below
	shared  *float64   // identifies the latest shared numbers
	encoded []byte     // their bytes
}

// RoundSession is a thread's session. It serves one program at a time, since each holds a copy of the data.
type RoundSession struct {
	r       *Rounds
	session engine.Session // nil until first used
	program lockstep.Program
	device  int
	shared  *float64 // identifies the shared numbers that it holds
}

// Parameters of a round's programs.
const (
	roundSeed = iota
	roundShared
	roundTask
)

// NewRounds compiles the programs of the rounds for a number of threads; 0 means one per core. The result must be closed.
func (p *Program) NewRounds(threads int) (*Rounds, error) {
	defer concurrent.Stage("compiling")()
	if threads < 1 {
		threads = runtime.GOMAXPROCS(0)
	}
	r := &Rounds{p: p, free: make(chan *RoundSession, threads)}
	for i := range threads {
		r.free <- r.NewSession(i)
	}
	err := concurrent.For(len(r.programs), len(r.programs), func(_, i int) error {
		f, err := p.traceRound(lockstep.Program(i))
		if err == nil {
			r.programs[i], err = p.compileFunc(f, func(param int) bool { return param == roundTask }, engine.Options{})
		}
		return err
	})
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// traceRound traces (seed, shared, task, columns…) → result.
func (p *Program) traceRound(program lockstep.Program) (*tensor.Func, error) {
	target := bundle.Target{LogDensity: p.bundle.LogDensity}
	shape, float := p.cfg.lockstepShape(target.Dim()), target.Float()
	shared, task, _ := shape.Widths(program)
	in := []tensor.Param{{Name: "seed", DType: tensor.U64}, {Name: "shared", DType: float, Shape: []int{shared}}, {Name: "task", DType: float, Shape: []int{task}}}
	name := [...]string{lockstep.Climb: "lockstep_climb", lockstep.Trajectory: "lockstep_round"}[program]
	return tensor.Trace(name, float, append(in, target.LogDensity.In[1:]...), func(v []tensor.Value) []tensor.Value {
		e := p.bundle.Manifest.DataEnv(v[roundTask+1:])
		e.Accelerator = engines.Of(p.engine).Device
		k := rng.Key{Seed: v[roundSeed], Rolled: p.rollsKeys()}
		return []tensor.Value{shape.Trace(program, k, target, e, v[roundShared], v[roundTask])}
	})
}

// Run implements lockstep.Map.
func (r *Rounds) Run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	batches := slices.Collect(slices.Chunk(tasks, r.p.lanes()))
	out := make([][][]float64, len(batches))
	err := concurrent.For(cap(r.free), len(batches), func(_, i int) (err error) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		s := <-r.free
		defer func() { r.free <- s }()
		out[i], err = s.Run(shared, batches[i])
		return err
	})
	return slices.Concat(out...), err
}

// NewSession returns a session on a device, for a caller that has threads of its own. It must be closed before r is.
func (r *Rounds) NewSession(device int) *RoundSession { return &RoundSession{r: r, device: device} }

// Run runs some tasks of a round, at most one per lane. It checks the lengths of its arguments, which may come from
// another machine, and keeps shared, which must not change.
func (s *RoundSession) Run(shared []float64, tasks [][]float64) ([][]float64, error) {
	program, _, err := lockstep.ProgramOf(shared)
	if err != nil {
		return nil, err
	}
	p := s.r.p
	common, each, _ := p.cfg.lockstepShape(p.layout.dimension).Widths(program)
	if len(shared) != common || slices.ContainsFunc(tasks, func(t []float64) bool { return len(t) != each }) {
		return nil, fmt.Errorf("a round of lockstep warmup must have %d shared numbers, and %d for each task", common, each)
	}
	out := make([][]float64, len(tasks))
	if err = s.r.load(s, program, shared); err == nil {
		err = s.r.call(s, tasks, out)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return out, nil
}

// load prepares a session for the tasks of a round.
func (r *Rounds) load(s *RoundSession, program lockstep.Program, shared []float64) (err error) {
	if s.session == nil || s.program != program {
		if err := s.Close(); err != nil {
			return err
		}
		if s.session, err = r.programs[program].NewSessionOn(s.device); err != nil {
			return err
		}
		s.program, err = program, s.session.Put(roundSeed, u64Bytes(r.p.cfg.Seed))
	}
	if s.shared != &shared[0] && err == nil {
		s.shared, err = &shared[0], s.session.Put(roundShared, r.sharedBytes(shared))
	}
	return err
}

// sharedBytes encodes a round's shared numbers once for all sessions, since a metric is far larger than a task.
func (r *Rounds) sharedBytes(shared []float64) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.shared != &shared[0] {
		r.shared, r.encoded = &shared[0], r.bytes(shared)
	}
	return r.encoded
}

func (r *Rounds) bytes(x []float64) []byte {
	return engine.Bytes(tensor.ArrayOf(r.p.bundle.LogDensity.In[0].DType, []int{len(x)}, x))
}

// call runs up to one task per lane. Spare lanes repeat the last task.
func (r *Rounds) call(s *RoundSession, tasks, results [][]float64) error {
	float, lanes := r.p.bundle.LogDensity.In[0].DType, r.p.lanes()
	_, task, result := r.p.cfg.lockstepShape(r.p.layout.dimension).Widths(s.program)
	in := make([]float64, lanes*task)
	for lane := range lanes {
		for k, x := range tasks[min(lane, len(tasks)-1)] {
			in[k*lanes+lane] = x
		}
	}
	raw := make([]byte, lanes*result*float.Size())
	if err := s.session.Put(roundTask, r.bytes(in)); err != nil {
		return err
	}
	if err := s.session.Run(); err != nil {
		return err
	}
	if err := s.session.Get(0, raw); err != nil {
		return err
	}
	out := engine.ArrayOf(float, []int{lanes * result}, raw).Float64s()
	for lane := range results {
		results[lane] = make([]float64, result)
		for k := range results[lane] {
			results[lane][k] = out[k*lanes+lane]
		}
	}
	return nil
}

// Close frees the session's memory.
func (s *RoundSession) Close() (err error) {
	if s.session != nil {
		err = s.session.Close()
	}
	s.session, s.shared = nil, nil
	return err
}

// Close frees the programs. No Run may be in progress.
func (r *Rounds) Close() (err error) {
	for range len(r.free) {
		err = errors.Join(err, (<-r.free).Close())
	}
	for _, f := range r.programs {
		err = errors.Join(err, f.Close())
	}
	return err
}
