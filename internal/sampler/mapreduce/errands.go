package mapreduce

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// Errands computes a function of the data for many arguments, on this machine or on several.
type Errands interface {
	// Run returns the result for each argument. It depends on the program, the data and that argument alone, to the bit. Any number of goroutines may
	// call it at once.
	Run(ctx context.Context, arguments [][]float64) ([][]float64, error)
}

// Runner is Errands that the cores of this machine share.
type Runner struct {
	exe     engine.Executable
	in, out tensor.Param
	data    [][]byte
	free    chan engine.Session // one for each thread; nil where it is not made yet
}

// NewRunner compiles (argument f[W], data…) → f[R] for so many threads; 0 is one a core. data has the elements of the other parameters.
func NewRunner(eng engine.Engine, f *tensor.Func, data [][]byte, threads int) (*Runner, error) {
	if threads < 1 {
		threads = runtime.GOMAXPROCS(0)
	}
	f, kept := simplify.Used(f, 1)
	exe, err := eng.Compile(f, engine.Options{})
	if err != nil {
		return nil, fmt.Errorf("pass: %w", err)
	}
	r := &Runner{exe: exe, in: f.In[0], out: f.Out[0], free: make(chan engine.Session, threads)}
	for _, i := range kept {
		r.data = append(r.data, data[i-1])
	}
	for range threads {
		r.free <- nil
	}
	return r, nil
}

// Run implements Errands.
func (r *Runner) Run(ctx context.Context, arguments [][]float64) ([][]float64, error) {
	out, errs := make([][]float64, len(arguments)), make([]error, min(cap(r.free), len(arguments)))
	var next atomic.Int64
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			s := <-r.free
			defer func() { r.free <- s }()
			for k := int(next.Add(1)) - 1; k < len(arguments) && errs[i] == nil; k = int(next.Add(1)) - 1 {
				if errs[i] = context.Cause(ctx); errs[i] == nil && s == nil {
					s, errs[i] = r.session()
				}
				if errs[i] == nil {
					out[k], errs[i] = r.one(s, arguments[k])
				}
			}
		})
	}
	wg.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return nil, errs[i]
	}
	return out, nil
}

// session returns one that has the data.
func (r *Runner) session() (engine.Session, error) {
	s, err := r.exe.NewSession()
	if err != nil {
		return nil, err
	}
	for i, b := range r.data {
		if err := s.Put(1+i, b); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

func (r *Runner) one(s engine.Session, argument []float64) ([]float64, error) {
	if len(argument) != r.in.Shape[0] {
		return nil, fmt.Errorf("pass: an argument of %d numbers for a program of %d", len(argument), r.in.Shape[0])
	}
	raw := make([]byte, engine.SizeOf(r.out))
	if err := errors.Join(s.Put(0, engine.Bytes(tensor.ArrayOf(r.in.DType, r.in.Shape, argument))), s.Run(), s.Get(0, raw)); err != nil {
		return nil, err
	}
	return engine.ArrayOf(r.out.DType, r.out.Shape, raw).Float64s(), nil
}

// Close frees the program; nobody calls Run any more.
func (r *Runner) Close() error {
	var errs []error
	for range len(r.free) {
		if s := <-r.free; s != nil {
			errs = append(errs, s.Close())
		}
	}
	return errors.Join(append(errs, r.exe.Close())...)
}

// Rounds is Errands that come in rounds of one length, and of which other machines run some: each has the same places in every round.
type Rounds struct {
	team
	own *Runner
}

// ShareRounds returns errands of this machine alone, until Use. lost is told of peers that have not answered, and are asked no more.
func ShareRounds(own *Runner, length int, lost func(Peer, error)) *Rounds {
	return &Rounds{team{count: length, lost: lost}, own}
}

// Own returns the errands of this machine.
func (r *Rounds) Own() *Runner { return r.own }

// Run implements Errands for whole rounds.
func (r *Rounds) Run(ctx context.Context, arguments [][]float64) ([][]float64, error) {
	out := make([][]float64, len(arguments))
	some := func(ctx context.Context, who Errands, places []int) (keep func(), err error) {
		var which []int
		var asked [][]float64
		for round := 0; round < len(arguments); round += r.count {
			for _, i := range places {
				which, asked = append(which, round+i), append(asked, arguments[round+i])
			}
		}
		results, err := who.Run(ctx, asked)
		if err != nil {
			return nil, err
		}
		if width := r.own.out.Shape[0]; len(results) != len(asked) || slices.ContainsFunc(results, func(x []float64) bool { return len(x) != width }) {
			return nil, fmt.Errorf("pass: the answer is not %d results of %d numbers", len(asked), width)
		}
		return func() {
			for k, i := range which {
				out[i] = results[k]
			}
		}, nil
	}
	return out, r.do(ctx,
		func(ctx context.Context, p Part) (func(), error) { return some(ctx, p.Peer, p.Shards) },
		func(list []int) error {
			keep, err := some(ctx, r.own, list)
			if err == nil {
				keep()
			}
			return err
		})
}

// Close frees the program; nobody calls Run any more.
func (r *Rounds) Close() error { return r.own.Close() }
