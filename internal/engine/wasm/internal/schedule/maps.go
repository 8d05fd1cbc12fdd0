package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A map is a costly Scan without carries, so its iterations are independent. Its body becomes a program of its own, which
// is compiled once. Each thread runs it in a separate memory, and copies rows in and out. That changes no bits.

const (
	// maxCaptured bounds the elements that each thread copies before its first iteration: 8 MB.
	maxCaptured = 1 << 20
	// callWork is about what the host's call of an iteration costs, in operations on one element.
	callWork = 1000
)

// isMap reports whether a Scan is worth running as a map.
func isMap(n *tensor.Node, limits Limits) bool {
	if n.Attr.Index > 0 || n.Attr.Length < 2 {
		return false
	}
	captured := 0
	for _, v := range mapCaptures(n) {
		captured += v.Size()
	}
	overhead := captured + n.Attr.Length*callWork
	return captured <= maxCaptured && workload.Threads.Of(n) >= float64(max(limits.Part, limits.Overhead*overhead))
}

// lowerMap lowers the body of a map, and keeps the Scan. Maps within it become loops.
func (l *lowering) lowerMap(n *tensor.Node, in []tensor.Value) []tensor.Value {
	l.inMap = true
	_, out := tensor.ScanN(nil, in, n.Attr.Length, false, func(_, rows []tensor.Value) (_, _ []tensor.Value) {
		return nil, tensor.CopyRegion(n.Regions[0], l.env, rows, l.rule)
	})
	l.inMap = false
	return out
}

// mapCaptures returns the Values that all iterations of a map read. Its body repeats constants and broadcasts instead.
func mapCaptures(n *tensor.Node) (captured []tensor.Value) {
	for _, v := range n.Regions[0].Captures() {
		for v.Node().Op == tensor.OpBroadcast {
			v = v.Node().In[0]
		}
		if !IsConstant(v) && !slices.Contains(captured, v) {
			captured = append(captured, v)
		}
	}
	return captured
}

// MapOperands returns the arrays whose rows a map scans, followed by the Values that it captures.
func MapOperands(n *tensor.Node) []tensor.Value { return slices.Concat(n.In, mapCaptures(n)) }

// inlineIteration traces one iteration of a map. The first arguments correspond to MapOperands.
func inlineIteration(n *tensor.Node, args []tensor.Value) []tensor.Value {
	body, env := n.Regions[0], tensor.Env{}
	for i, v := range mapCaptures(n) {
		env[v] = args[len(n.In)+i]
	}
	var repeat func(v tensor.Value) tensor.Value
	repeat = func(v tensor.Value) tensor.Value {
		if m := v.Node(); !env[v].IsValid() {
			var in []tensor.Value
			for _, x := range m.In {
				in = append(in, repeat(x))
			}
			env[v] = tensor.In(args[0], tensor.Emit(m.Op, m.Attr, in...))
		}
		return env[v]
	}
	for _, v := range body.Captures() {
		repeat(v)
	}
	return tensor.CopyRegion(body, env, args, nil)
}
