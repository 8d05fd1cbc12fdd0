// Package scattermax is the scatter that keeps the largest integer for each target. Only the programs of GPUs have it, so
// it is a call and no operation of package tensor: every engine can run its body, package simplify leaves it whole, and
// package stablehlo prints it as one scatter, which XLA makes a kernel of atomic operations.
package scattermax

import "github.com/drey-sampler/drey/pkg/tensor"

const name = "drey.scatter_max"

// Of returns x, i32[targets, …], with each element raised to the largest of the rows, i32[n, …], whose index, i32[n],
// is its target. Rows with an index out of range are dropped.
func Of(x, index, rows tensor.Value) tensor.Value {
	return tensor.CallN(name, nil, []tensor.Value{x, index, rows}, rowByRow)[0]
}

// Is reports whether an instruction is a call of Of. Its operands are x, the index and the rows.
func Is(n *tensor.Node) bool { return n.Op == tensor.OpCall && n.Attr.Name == name }

func rowByRow(args []tensor.Value) []tensor.Value {
	out, _ := tensor.ScanN(args[:1], args[1:], args[1].Dim(0), false, func(carry, step []tensor.Value) (_, _ []tensor.Value) {
		x, at, row := carry[0], step[0], step[1]
		old := x.Row(at)
		inRange := at.Ge(0).And(at.Lt(x.Dim(0)))
		return []tensor.Value{x.SetRow(at, tensor.Select(inRange, old.Max(row), old))}, nil
	})
	return out
}
