package bench_test

import (
	"math"
	"math/bits"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/compiler/expand"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// work is what a gradient can't do without: operations on floating-point numbers, bytes of data, and the longest chain of operations that wait for
// each other. What data alone decide isn't counted, nor are comparisons, integers and what moves numbers about.
type work struct {
	operations, bytes float64
	chain             chained
}

// chained counts the operations of a chain.
type chained struct{ sums, products, quotients float64 }

func (a chained) plus(b chained) chained {
	return chained{a.sums + b.sums, a.products + b.products, a.quotients + b.quotients}
}

// rates are the ns that a processor takes: for an operation and a byte where there are many, and for one that another waits for.
type rates struct{ operation, byte, sum, product, quotient float64 }

func (r rates) of(c chained) float64 {
	return c.sums*r.sum + c.products*r.product + c.quotients*r.quotient
}

// bound returns the ns that a gradient takes at least.
func (r rates) bound(w work) float64 {
	return max(w.operations*r.operation, w.bytes*r.byte, r.of(w.chain))
}

// workOf counts the work of a log density with its gradient, whose first parameter is the position.
func (r rates) workOf(m *model.Reduced) work {
	f := expand.Run(simplify.Exact(m.LogDensity))
	w := work{}
	for _, c := range m.Read {
		w.bytes += float64(len(c.Bytes))
	}
	ready := map[tensor.Value]chained{f.Body.Params[0]: {}} // those that depend on the position
	r.count(f.Body, ready, &w)
	for _, v := range f.Body.Results {
		if c := ready[v]; r.of(c) > r.of(w.chain) {
			w.chain = c
		}
	}
	return w
}

func (r rates) count(region *tensor.Region, ready map[tensor.Value]chained, w *work) {
	for _, n := range region.Nodes {
		last, depends := chained{}, false
		for _, v := range n.In {
			if c, ok := ready[v]; ok {
				depends = true
				if r.of(c) > r.of(last) {
					last = c
				}
			}
		}
		if !depends && len(n.Regions) == 0 {
			continue
		}
		for _, sub := range n.Regions { // one turn of a loop, both branches of a choice
			r.count(sub, ready, w)
		}
		operations, chain := costOf(n)
		w.operations += operations
		for _, v := range n.Results() {
			ready[v] = last.plus(chain)
		}
	}
}

// costOf returns the operations of an instruction, and the chain among them.
func costOf(n *tensor.Node) (float64, chained) {
	if n.DType != tensor.F64 {
		return 0, chained{}
	}
	size := float64(tensor.NumElements(n.Shape))
	steps := func(k int) float64 { return float64(bits.Len(uint(max(1, k) - 1))) } // of a sum of k numbers, in pairs
	switch n.Op {
	case tensor.OpAdd, tensor.OpSub:
		return size, chained{sums: 1}
	case tensor.OpMul:
		return size, chained{products: 1}
	case tensor.OpDiv, tensor.OpSqrt:
		return size, chained{quotients: 1}
	case tensor.OpReduceSum:
		k := n.In[0].Size() / max(1, tensor.NumElements(n.Shape))
		return float64(n.In[0].Size()), chained{sums: steps(k)}
	case tensor.OpDot:
		k := 1
		for _, axis := range n.Attr.Dot.ContractA {
			k *= n.In[0].Shape()[axis]
		}
		return 2 * size * float64(k), chained{products: 1, sums: steps(k)}
	case tensor.OpScatterAdd:
		return float64(n.In[2].Size()), chained{sums: 1}
	case tensor.OpCholesky: // n³/3 for each matrix; a column waits for the one before it
		k := float64(n.Shape[len(n.Shape)-1])
		return size * k / 3, chained{sums: k, products: k, quotients: 2 * k}
	case tensor.OpCholeskyVJP:
		k := float64(n.Shape[len(n.Shape)-1])
		return 2 * size * k / 3, chained{sums: k, products: 2 * k}
	case tensor.OpTriangularSolve:
		k := float64(n.In[0].Shape()[n.In[0].Rank()-1])
		return size * k, chained{sums: k, products: k}
	}
	return 0, chained{}
}

// measureRates measures the processor; false where there is no machine code to do it with.
func measureRates(b *testing.B, bytes int) (rates, bool) {
	if !native.Assembles() {
		return rates{}, false
	}
	const turns = 1000
	memory := make([]byte, bytes+1<<12)
	for i := range memory {
		memory[i] = 0 // else all pages are one
	}
	// least returns the least ns of a loop over a body.
	least := func(turns, step int, body func(a *native.Assembler)) float64 {
		a := &native.Assembler{}
		for r := range native.Reg(16) {
			a.V(native.XorPD, r, r, native.Register(r))
		}
		a.Zero(native.CX)
		top := a.Here()
		body(a)
		a.AddInt(native.CX, step)
		a.While(native.CX, turns*step, top)
		a.Return()
		code, err := native.Load(a.Code)
		if err != nil {
			b.Fatal(err)
		}
		defer closing(b, code.Close)
		out := math.Inf(1)
		for range 2000 {
			begin := time.Now()
			code.Run(0, memory, 0)
			out = min(out, float64(time.Since(begin).Nanoseconds()))
		}
		return out
	}
	chain := func(i native.Instruction) float64 {
		return least(turns, 1, func(a *native.Assembler) {
			for range 8 {
				a.V(i, 0, 0, native.Register(1))
			}
		}) / turns / 8
	}
	r := rates{sum: chain(native.AddPD), product: chain(native.MulPD), quotient: chain(native.DivPD)}
	r.operation = least(turns, 1, func(a *native.Assembler) {
		for x := range native.Reg(7) {
			a.V(native.AddPD, x, x, native.Register(15))
			a.V(native.MulPD, x+7, x+7, native.Register(15))
		}
	}) / turns / 14 / 4
	if vectors := max(bytes, 1<<12) / 256; vectors > 0 {
		r.byte = least(vectors, 32, func(a *native.Assembler) {
			for x := range native.Reg(8) {
				a.V(native.AddPD, x, x, native.At(native.Memory, 32*int(x)).By(native.CX, 8))
			}
		}) / float64(256*vectors)
	}
	return r, true
}

// TestBound: the bound of a chain that is known.
func TestBound(t *testing.T) {
	r := rates{operation: 1, byte: 1, sum: 3, product: 4, quotient: 13}
	in := []tensor.Param{{DType: tensor.F64, Shape: []int{8}}, {DType: tensor.F64, Shape: []int{8}}}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		weights := v[1].Mul(v[1]).Add(1) // of data alone
		return []tensor.Value{v[0].Mul(weights).Sum().Div(3), v[0].Mul(2)}
	})
	if err != nil {
		t.Fatal(err)
	}
	got := r.workOf(&model.Reduced{Bundle: &model.Bundle{LogDensity: f}})
	if want := (work{operations: 8 + 8 + 1 + 8, chain: chained{sums: 3, products: 1, quotients: 1}}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	if r.bound(got) != 9+4+13 {
		t.Errorf("bound %v", r.bound(got))
	}
}

// boundOf returns the ns that a model's gradient takes at least, 0 if that can't be measured here.
func boundOf(b *testing.B, m *model.Reduced) float64 {
	b.Helper()
	bytes := 0
	for _, c := range m.Read {
		bytes += len(c.Bytes)
	}
	r, ok := measureRates(b, bytes)
	if !ok {
		return 0
	}
	return r.bound(r.workOf(m))
}
