package taskpool_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// callerFunc adapts a function to Caller.
type callerFunc func(context.Context, []byte) ([]byte, error)

func (f callerFunc) Call(ctx context.Context, request []byte) ([]byte, error) { return f(ctx, request) }

// TestDistributedMap checks that every task gets its result, even when peers die or send malformed results.
func TestDistributedMap(t *testing.T) {
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{2}}, {Name: "unused", DType: tensor.F64}, {Name: "by", DType: tensor.F64}}
	f, err := tensor.Trace("times", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[0].Mul(v[2])} })
	if err != nil {
		t.Fatal(err)
	}
	own, err := taskpool.NewRunner(wasm.Engine{}, f, [][]byte{nil, engine.Bytes(tensor.ArrayOf(tensor.F64, nil, []float64{3}))}, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	run := func(ctx context.Context, _ []float64, tasks [][]float64) ([][]float64, error) {
		return own.Run(ctx, tasks)
	}
	good := &taskpool.TaskServer{Run: run}
	short := &taskpool.TaskServer{Run: func(context.Context, []float64, [][]float64) ([][]float64, error) { return nil, nil }}
	dead := func(context.Context, []byte) ([]byte, error) { return nil, errors.New("it was killed") }
	lost := 0
	pool := taskpool.New(1, &taskpool.Executor{Run: run, Capacity: 1})
	for _, peer := range []callerFunc{good.Serve, short.Serve, dead} {
		pool.Add(&taskpool.Executor{Run: taskpool.TasksOn(peer, "test"), Capacity: 1, Lost: func(error) { lost++ }})
	}
	var arguments, want [][]float64
	for i := range 10 {
		arguments, want = append(arguments, []float64{float64(i), -1}), append(want, []float64{float64(3 * i), -3})
	}
	for range 2 {
		if got, err := pool.Run(t.Context(), nil, arguments); err != nil || !slices.EqualFunc(got, want, slices.Equal) || lost != 2 {
			t.Errorf("%v, %v with %d peers lost; want %v with 2", got, err, lost, want)
		}
	}
	if _, err := own.Run(t.Context(), [][]float64{{1}}); err == nil {
		t.Error("an argument that is too short has a result")
	}
}

// TestSharedNumbersAreSentOnce checks that a call omits the unchanged end of its shared numbers, unless another client has
// replaced them on the server.
func TestSharedNumbersAreSentOnce(t *testing.T) {
	server := &taskpool.TaskServer{Run: func(_ context.Context, shared []float64, _ [][]float64) ([][]float64, error) {
		return [][]float64{shared}, nil
	}}
	sent := 0
	peer := callerFunc(func(ctx context.Context, request []byte) ([]byte, error) {
		sent += len(request)
		return server.Serve(ctx, request)
	})
	const length = 100
	a, b := taskpool.TasksOn(peer, "a"), taskpool.TasksOn(peer, "b")
	for i, c := range []struct {
		client taskpool.Tasks
		rest   float64
		whole  bool
	}{{a, 1, true}, {a, 1, false}, {b, 2, true}, {a, 1, true}, {a, 1, false}} {
		shared := slices.Repeat([]float64{c.rest}, length)
		shared[0] = float64(i)
		sent = 0
		got, err := c.client(t.Context(), shared, [][]float64{{0}})
		if err != nil || !slices.Equal(got[0], shared) || (sent >= 8*length) != c.whole {
			t.Errorf("call %d sent %d bytes, and the server had %v; error %v", i, sent, got, err)
		}
	}
}
