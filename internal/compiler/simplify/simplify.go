// Package simplify optimises tensor programs: dead code elimination, common subexpression elimination, constant
// folding, loop-invariant code motion and algebraic simplification.
//
// This package is part of drey's implementation, and not meant for users.
//
// It runs on a Func before any engine sees it, so all engines still give bit-identical results. Most rewrites are
// exact. The following may change bits, generally without losing accuracy:
//
//   - x + 0 → x, x - (-0) → x, and the sum of one element → that element: a zero may keep its sign.
//   - A sum of zero-padded pieces → one concatenation, and negation moves inside zero padding: likewise.
//   - In a loop, x + (zeros with a few elements set or added to) → an update of x: likewise, and repeated indices are
//     added to x one by one.
//   - The sum over a broadcast axis of length n → n·x: one rounding instead of n.
//   - log(exp x) → x and log1p(expm1 x) → x: no overflow, no rounding.
//   - pow(x, 2) → x·x, pow(x, 1) → x, pow(x, 0) → 1, pow(x, -1) → 1/x.
//   - 0·x → 0 where x is known to be finite: 0 instead of -0.
//   - x/w → x·(1/w) if w is invariant in a loop in which x varies: one division instead of one per iteration, at the
//     price of a second rounding. (1/w overflows for |w| < 2^-1024.)
//
// Calls are inlined, which discards custom derivatives, and StopGradient is removed. So run it after compiler/grad, on
// the program that an engine will compile. A loop with no used results is dropped, even if it would not terminate.
package simplify

import "github.com/drey-sampler/drey/pkg/tensor"

// Run returns a simplified Func with the same parameters, results and meaning as f. It is deterministic across machines
// and idempotent, and takes a few microseconds per instruction. It panics if f was not built by package tensor's
// tracing.
func Run(f *tensor.Func) *tensor.Func {
	if f.Simplified == tensor.SimplifiedWholly {
		return f
	}
	out, _ := newGraph().run(f, len(f.In))
	return out
}

// Used is like Run, but also drops unused parameters at index from and above. kept lists the indices of those that
// remain. At least one parameter must precede from.
func Used(f *tensor.Func, from int) (out *tensor.Func, kept []int) { return newGraph().run(f, from) }

// Exact is like Run, without the rewrites that may change bits. Engines, which must compute exactly the Func they are
// given, use it after expanding functions or lowering instructions.
func Exact(f *tensor.Func) *tensor.Func {
	if f.Simplified != tensor.AsTraced {
		return f
	}
	g := newGraph()
	g.exact = true
	out, _ := g.run(f, len(f.In))
	return out
}

// run simplifies f. Of the parameters from the given index on it keeps those that are used, and returns their indices.
func (g *graph) run(f *tensor.Func, from int) (out *tensor.Func, kept []int) {
	g.env, g.table = make([]*node, f.IDs()), make(map[key]*node, f.IDs())
	params := make([]*node, len(f.Body.Params))
	for i, p := range f.Body.Params {
		params[i] = g.param(g.root, i, p.Node())
	}
	g.root.params = params
	g.root.results = g.inline(f.Body, params)
	// Free the tables, and the original unless the caller keeps it, before the copy is made.
	g.env, g.table, g.calls, f = nil, nil, nil, &tensor.Func{Name: f.Name, Float: f.Float, In: f.In, Out: f.Out}
	g.markLive()
	g.place()
	for i := from; i < len(params); i++ {
		if len(params[i].demand) > 0 {
			kept = append(kept, i)
		}
	}
	out = g.emit(f, from, kept)
	out.Simplified = tensor.SimplifiedWholly
	if g.exact {
		out.Simplified = tensor.SimplifiedExact
	}
	return out, kept
}
