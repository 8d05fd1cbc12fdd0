package workload_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// nestedLoops returns a scan of 3 steps, whose body divides 10 numbers and then takes their exponentials in a loop of
// unknown length. That loop's condition sums them, and makes one comparison.
func nestedLoops(t *testing.T) []*tensor.Node {
	t.Helper()
	x := tensor.Param{Name: "x", DType: tensor.F64, Shape: []int{10}}
	f, err := tensor.Trace("f", tensor.F64, []tensor.Param{x}, func(in []tensor.Value) []tensor.Value {
		last, _ := tensor.ScanN(in, nil, 3, false, func(carry, _ []tensor.Value) (next, y []tensor.Value) {
			small := func(v tensor.Value) tensor.Value { return v.Sum().Lt(1) }
			return []tensor.Value{tensor.While(carry[0].Div(in[0]), small, tensor.Value.Exp)}, nil
		})
		return last
	})
	if err != nil {
		t.Fatal(err)
	}
	return f.Body.Nodes
}

func TestAssumptions(t *testing.T) {
	const plain, transcendental = workload.PlainSeconds, workload.TranscendentalSeconds
	nodes := nestedLoops(t)
	inWhile := func(i workload.Instruction) bool { return i.InWhile }
	for _, c := range []struct {
		name      string
		got, want float64
	}{
		{"Threads", workload.Threads.Of(nodes...), 3 * (10 + 32*(10+1+200))},
		{"Profile", workload.Profile.Of(nodes...), 3 * (40 + 30*(10+1+200))},
		{"Recurrence", workload.Recurrence.Of(nodes...), 3 * (64 + 30*(16+16+320))},
		{"FixedSeconds", workload.FixedSeconds.Of(nodes...), 3 * 10 * plain},
		{"IterationSeconds", workload.IterationSeconds.Sum(nodes, inWhile), 3 * (11*plain + 10*transcendental)},
	} {
		if math.Abs(c.got/c.want-1) > 1e-14 {
			t.Errorf("%s: %g, want %g", c.name, c.got, c.want)
		}
	}
}

func TestWalk(t *testing.T) {
	executions := map[tensor.Op]float64{}
	workload.Threads.Walk(nestedLoops(t), func(i workload.Instruction) { executions[i.Op] += i.Executions })
	if len(executions) != 4 || executions[tensor.OpDiv] != 3 || executions[tensor.OpExp] != 3*32 {
		t.Errorf("executions %v, want 3 of the division, and 96 of the sum, the comparison and the exponential", executions)
	}
}
