package pass_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// peer makes a ParallelMap comparable.
type peer struct{ pass.ParallelMap }

// mapFunc adapts a function to ParallelMap.
type mapFunc func(arguments [][]float64) ([][]float64, error)

func (f mapFunc) Run(_ context.Context, arguments [][]float64) ([][]float64, error) {
	return f(arguments)
}

// TestDistributedMap checks that every task gets its result and that a peer gets the same indices in every round, even when
// other peers die or send malformed results.
func TestDistributedMap(t *testing.T) {
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{2}}, {Name: "unused", DType: tensor.F64}, {Name: "by", DType: tensor.F64}}
	f, err := tensor.Trace("times", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[0].Mul(v[2])} })
	if err != nil {
		t.Fatal(err)
	}
	own, err := pass.NewRunner(wasm.Engine{}, f, [][]byte{nil, engine.Bytes(tensor.ArrayOf(tensor.F64, nil, []float64{3}))}, 2)
	if err != nil {
		t.Fatal(err)
	}
	var seen []float64
	good := &peer{ParallelMap: mapFunc(func(x [][]float64) ([][]float64, error) {
		for _, one := range x {
			seen = append(seen, one[0])
		}
		return own.Run(t.Context(), x)
	})}
	dead := &peer{ParallelMap: mapFunc(func([][]float64) ([][]float64, error) { return nil, errors.New("it was killed") })}
	short := &peer{ParallelMap: mapFunc(func(x [][]float64) ([][]float64, error) { return slices.Repeat([][]float64{{1}}, len(x)), nil })}
	lost := 0
	rounds := pass.ShareRounds(own, 5, func(pass.Peer, error) { lost++ })
	defer rounds.Close()
	if err := rounds.Use([]pass.Part{{Peer: good, Shards: []int{0, 3}}, {Peer: dead, Shards: []int{1}}, {Peer: short, Shards: []int{4}}}); err != nil {
		t.Fatal(err)
	}
	var arguments, want [][]float64
	for i := range 10 {
		arguments, want = append(arguments, []float64{float64(i), -1}), append(want, []float64{float64(3 * i), -3})
	}
	for range 2 {
		if got, err := rounds.Run(t.Context(), arguments); err != nil || !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%v, %v; want %v", got, err, want)
		}
	}
	if want := []float64{0, 3, 5, 8, 0, 3, 5, 8}; lost != 2 || !slices.Equal(seen, want) {
		t.Errorf("%d peers are lost, and the good one ran %v; want 2 and %v", lost, seen, want)
	}
	if _, err := own.Run(t.Context(), [][]float64{{1}}); err == nil {
		t.Error("an argument that is too short has a result")
	}
}
