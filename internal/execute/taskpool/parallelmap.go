package taskpool

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ParallelMap evaluates a function of the data at many arguments, on one machine or on several.
type ParallelMap interface {
	// Run returns the result for each argument. Its bits depend only on the program, the data and that argument. Run is
	// safe for concurrent use.
	Run(ctx context.Context, arguments [][]float64) ([][]float64, error)
}

// Runner is a ParallelMap that runs on this machine's cores.
type Runner struct {
	exe     *compiled.Func
	in, out tensor.Param
	free    chan engine.Session // session pool, one per thread; nil until first used
}

// NewRunner compiles f, (argument f[W], data…) → f[R], for the given number of threads; 0 means one per core. data
// holds the elements of all parameters but the first.
func NewRunner(eng engine.Engine, f *tensor.Func, data [][]byte, threads int) (*Runner, error) {
	if threads < 1 {
		threads = runtime.GOMAXPROCS(0)
	}
	exe, err := compiled.Compile(eng, f, data, engine.Options{}, nil)
	if err != nil {
		return nil, err
	}
	r := &Runner{exe: exe, in: f.In[0], out: f.Out[0], free: make(chan engine.Session, threads)}
	for range threads {
		r.free <- nil
	}
	return r, nil
}

// Run implements ParallelMap.
func (r *Runner) Run(ctx context.Context, arguments [][]float64) ([][]float64, error) {
	out := make([][]float64, len(arguments))
	err := concurrent.For(cap(r.free), len(arguments), func(_, i int) (err error) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		s := <-r.free
		defer func() { r.free <- s }()
		if s == nil {
			if s, err = r.exe.NewSession(); err != nil {
				return err
			}
		}
		out[i], err = r.evaluate(s, arguments[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

func (r *Runner) evaluate(s engine.Session, argument []float64) ([]float64, error) {
	if len(argument) != r.in.Shape[0] {
		return nil, fmt.Errorf("an argument of %d numbers for a program of %d", len(argument), r.in.Shape[0])
	}
	raw := make([]byte, engine.SizeOf(r.out))
	if err := errors.Join(s.Put(0, engine.Bytes(tensor.ArrayOf(r.in.DType, r.in.Shape, argument))), s.Run(), s.Get(0, raw)); err != nil {
		return nil, err
	}
	return engine.ArrayOf(r.out.DType, r.out.Shape, raw).Float64s(), nil
}

// Close frees the program. Run must not be called afterwards.
func (r *Runner) Close() error {
	var errs []error
	for range len(r.free) {
		if s := <-r.free; s != nil {
			errs = append(errs, s.Close())
		}
	}
	return errors.Join(append(errs, r.exe.Close())...)
}
