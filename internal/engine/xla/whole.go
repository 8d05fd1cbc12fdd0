//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// apart are what XLA's compiler for CPUs takes for calls of libraries, or makes loops of that it can have in no kernel with others.
// The only call that simplifying leaves is a scatter of maxima, in a GPU's program that is tested on a CPU.
var apart = []tensor.Op{tensor.OpSort, tensor.OpArgsort, tensor.OpScatter, tensor.OpScatterAdd, tensor.OpCall, tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve}

// isWhole reports whether XLA's compiler for CPUs can make one kernel of a program. It else makes one of each few instructions
// outside of loops, which takes it longer, and then starts them one after another.
func isWhole(f *tensor.Func) bool {
	isApart := func(n *tensor.Node) bool { return slices.Contains(apart, n.Op) }
	return smallest(f.In) >= 0 && len(f.Out) > 0 && !contains(f.Body, isApart)
}

// smallest returns the place of the smallest parameter that has elements, -1 if there is none.
func smallest(parameters []tensor.Param) int {
	least := -1
	for i, p := range parameters {
		if size := engine.SizeOf(p); size > 0 && (least < 0 || size < engine.SizeOf(parameters[least])) {
			least = i
		}
	}
	return least
}

// contains reports whether an instruction of r, or of a region within it, satisfies is.
func contains(r *tensor.Region, is func(*tensor.Node) bool) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		return is(n) || slices.ContainsFunc(n.Regions, func(r *tensor.Region) bool { return contains(r, is) })
	})
}

// callWhole returns what follows main's parameters where main does no more than call @program through @kernel, the function that XLA
// makes a kernel of. That can have one parameter and one result, so both are tuples. After the results it returns one of the
// parameters: XLA ends the process over a kernel in which, once it is simplified, no parameter is used.
func callWhole(f *tensor.Func, parameters, results []string) string {
	used := smallest(f.In)
	in, out := typesOf(parameters), typesOf(results)
	tupleIn, tupleOut := "tuple<"+strings.Join(in, ", ")+">", "tuple<"+strings.Join(append(slices.Clone(out), in[used]), ", ")+">"
	names := make([]string, len(parameters))
	for i, p := range parameters {
		names[i], _, _ = strings.Cut(p, ":")
	}
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, "    "+format+"\n", args...) }
	elements := func(tuple, of string, types []string) []string {
		var out []string
		for i, t := range types {
			out = append(out, fmt.Sprint(tuple, i))
			line("%s = stablehlo.get_tuple_element %s[%d] : (%s) -> %s", out[i], tuple, i, of, t)
		}
		return out
	}

	fmt.Fprintf(&b, ") -> (%s) {\n", strings.Join(results, ", "))
	line("%%in = stablehlo.tuple %s : %s", strings.Join(names, ", "), tupleIn)
	line(`%%out = func.call @kernel(%%in) {mhlo.frontend_attributes = {inlineable = "false", xla_cpu_small_call = "true"}} : (%s) -> %s`, tupleIn, tupleOut)
	line("return %s : %s", strings.Join(elements("%out", tupleOut, out), ", "), strings.Join(out, ", "))

	fmt.Fprintf(&b, "  }\n  func.func private @kernel(%%in: %s) -> %s {\n", tupleIn, tupleOut)
	arguments := elements("%in", tupleIn, in)
	line("%%r:%d = func.call @program(%s) : (%s) -> (%s)", len(out), strings.Join(arguments, ", "), strings.Join(in, ", "), strings.Join(out, ", "))
	var values []string
	for i := range out {
		values = append(values, fmt.Sprintf("%%r#%d", i))
	}
	line("%%out = stablehlo.tuple %s : %s", strings.Join(append(values, arguments[used]), ", "), tupleOut)
	line("return %%out : %s", tupleOut)
	b.WriteString("  }\n")
	return b.String()
}

// typesOf returns the types of parameters or results without their names and attributes.
func typesOf(parameters []string) []string {
	out := make([]string, len(parameters))
	for i, p := range parameters {
		p, _, _ = strings.Cut(p, " {")
		out[i] = p[strings.LastIndex(p, " ")+1:]
	}
	return out
}
