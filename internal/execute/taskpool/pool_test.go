package taskpool_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// adder returns an executor that adds the shared number to each task, which takes a second, or fails with err then.
func adder(capacity int, err error) *taskpool.Executor {
	return &taskpool.Executor{Capacity: capacity, Run: func(_ context.Context, shared []float64, tasks [][]float64) (out [][]float64, _ error) {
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
		p := taskpool.New(1, adder(1, nil), failing)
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
		if _, err := taskpool.New(1, adder(1, broken), adder(1, nil)).Run(t.Context(), []float64{0}, tasks); err != broken {
			t.Errorf("an executor that can't be lost has failed: %v", err)
		}
	})
}

// TestPoolSpreadsTasks checks that tasks which can use several cores get them, and that others fill the first executors.
func TestPoolSpreadsTasks(t *testing.T) {
	for _, c := range []struct {
		cores, tasks   int
		capacity, want []int
	}{
		{1, 6, []int{4, 4, 4}, []int{4, 2, 0}},
		{2, 4, []int{4, 4, 4}, []int{2, 2, 0}},
		{8, 6, []int{8, 8, 8}, []int{2, 2, 2}},
		{8, 6, []int{16, 4, 4}, []int{4, 1, 1}},
		{2, 2, []int{1, 1, 1, 1}, []int{1, 0, 1, 0}},
		{8, 1, []int{4, 4}, []int{1, 0}},
		{8, 0, []int{4}, []int{0}},
		{8, 12, []int{4, 2}, []int{8, 4}},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, got := taskpool.New(c.cores), make([]int, len(c.capacity))
			for i, capacity := range c.capacity {
				p.Add(&taskpool.Executor{Capacity: capacity, Run: func(_ context.Context, _ []float64, tasks [][]float64) ([][]float64, error) {
					time.Sleep(time.Second)
					got[i] += len(tasks)
					return tasks, nil
				}})
			}
			if _, err := p.Run(t.Context(), nil, make([][]float64, c.tasks)); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("%+v: got %v, error %v", c, got, err)
			}
		})
	}
}

// TestPoolDropsSlowExecutor checks that an executor which hangs, or is ten times as slow in short rounds, costs about two
// seconds, and that one which is three times as slow stays.
func TestPoolDropsSlowExecutor(t *testing.T) {
	const round, rounds = 10 * time.Millisecond, 200
	taking := func(d time.Duration) *taskpool.Executor {
		return &taskpool.Executor{Capacity: 1, Run: func(ctx context.Context, _ []float64, tasks [][]float64) ([][]float64, error) {
			return tasks, concurrent.Sleep(ctx, d)
		}}
	}
	for took, want := range map[time.Duration]error{3 * round: nil, 10 * round: task.ErrOverdue, time.Hour: task.ErrOverdue} {
		synctest.Test(t, func(t *testing.T) {
			var reason error
			slow := taking(took)
			slow.Lost = func(err error) { reason = err }
			p, begin := taskpool.New(1, taking(round), slow), time.Now()
			for range rounds {
				if _, err := p.Run(t.Context(), nil, make([][]float64, 2)); err != nil {
					t.Fatal(err)
				}
			}
			if alone := 2 * round * rounds; reason != want || time.Since(begin) > alone+4*time.Second {
				t.Errorf("batches of %v: dropped with %v, and all rounds took %v", took, reason, time.Since(begin))
			}
		})
	}
}
