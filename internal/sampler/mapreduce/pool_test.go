package mapreduce_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
)

// adder returns an executor that adds the shared number to each task, which takes a second, or fails with err then.
func adder(capacity int, err error) *mapreduce.Executor {
	return &mapreduce.Executor{Capacity: capacity, Run: func(_ context.Context, shared []float64, tasks [][]float64) (out [][]float64, _ error) {
		time.Sleep(time.Second)
		for _, t := range tasks {
			out = append(out, []float64{t[0] + shared[0]})
		}
		return out, err
	}}
}

// TestPool checks, in virtual time, that a round uses executors that join within it, and outlives those that are lost.
func TestPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broken, lost := errors.New("broken"), 0
		failing := adder(3, broken)
		failing.Lost = func(error) { lost++ }
		p := mapreduce.NewPool(adder(1, nil), failing)
		time.AfterFunc(1500*time.Millisecond, func() { p.Add(adder(8, nil)) })
		var tasks [][]float64
		for i := range 9 {
			tasks = append(tasks, []float64{float64(i)})
		}
		for _, want := range []time.Duration{2500 * time.Millisecond, time.Second} {
			begin := time.Now()
			out, err := p.Run(t.Context(), []float64{100}, tasks)
			if err != nil || time.Since(begin) != want || lost != 1 {
				t.Fatalf("%v after %v, with %d lost; want %v and 1", err, time.Since(begin), lost, want)
			}
			for i, x := range out {
				if x[0] != float64(100+i) {
					t.Errorf("task %d has the result %v", i, x)
				}
			}
		}
		if _, err := mapreduce.NewPool(adder(1, broken), adder(1, nil)).Run(t.Context(), []float64{0}, tasks); err != broken {
			t.Errorf("an executor that can't be lost has failed: %v", err)
		}
	})
}
