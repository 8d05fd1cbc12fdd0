package solver

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// switchName names the call that Tightened emits. A named call survives differentiation and StableHLO text, earlier
// releases can run it, and the compiler folds it away. The Python export writes the same call.
const switchName = "solver.tightened"

// Tightening is the factor by which Tighten divides tolerances. The remaining error is then negligible beside the one
// that is being measured, and a method of order 4 takes less than six times the steps.
const Tightening = 1000

// Tightened returns a boolean scalar that is false, except in a program from Tighten. trace is any Value of the program.
func Tightened(trace tensor.Value) tensor.Value {
	identity := func(in []tensor.Value) []tensor.Value { return in }
	return tensor.CallN(switchName, &tensor.Custom{}, []tensor.Value{tensor.In(trace, false)}, identity)[0]
}

// IsSwitch reports whether an instruction is the call of Tightened.
func IsSwitch(n *tensor.Node) bool { return n.Op == tensor.OpCall && n.Attr.Name == switchName }

// UsedIn reports whether Tighten would change a region.
func UsedIn(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		return IsSwitch(n) || slices.ContainsFunc(n.Regions, UsedIn)
	})
}

// Tighten returns f with more accurate solvers. f must not have been simplified, and the result is not for
// differentiation: custom derivatives keep their tolerances.
func Tighten(f *tensor.Func) (*tensor.Func, error) {
	turnOn := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
		if !IsSwitch(n) {
			return nil, false
		}
		return []tensor.Value{in[0].Not()}, true
	}
	return tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return f.ApplyWith(turnOn, args...) })
}

// Absolute returns an absolute tolerance, which is smaller where tightened holds.
func Absolute(tightened tensor.Value, tolerance float64) tensor.Value {
	return tensor.Select(tightened, tolerance/Tightening, tolerance)
}

// Relative is Absolute for a relative tolerance, which is never below what the program's float type can attain.
func Relative(tightened tensor.Value, tolerance float64) tensor.Value {
	least := roundingError(tensor.FloatType(tightened))
	return tensor.Select(tightened, max(tolerance/Tightening, least), max(tolerance, least))
}

// roundingError returns the relative error of a short computation: eight times the machine epsilon.
func roundingError(float tensor.DType) float64 {
	if float == tensor.F32 {
		return 0x1p-20
	}
	return 0x1p-49
}
