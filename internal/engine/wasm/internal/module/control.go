package module

import (
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// while writes a loop: the carried Values lie in memory, so that a turn which leaves one alone costs nothing for it.
func (e *emitter) while(it *schedule.Item) {
	n := it.Nodes[0]
	places := e.p.Addresses(n.Results())
	cond, body := it.Regions[0], it.Regions[1]
	begin, repeat := e.watchLoop(n)
	enter := func() {
		e.copies(n.In, places)
		begin()
	}
	if body.Suspends {
		e.unlessResuming(enter)
	} else {
		enter()
	}
	e.scoped(func() {
		if !body.Suspends {
			defer e.settle(body)()
		}
		e.a.block()
		e.a.loop()
		if body.Suspends {
			e.a.get(e.resume)
			e.a.op(opI32Eqz)
			e.a.ifThen()
			e.scoped(func() { e.exit(cond, 2) })
			e.a.end()
		} else {
			e.exit(cond, 1)
		}
		e.region(body)
		e.copies(body.Results, places)
		repeat()
		e.a.end()
		e.a.end()
	})
}

// exit leaves the loop, depth blocks up, unless its condition holds.
func (e *emitter) exit(cond *schedule.Region, depth int) {
	e.region(cond)
	e.push(cond.Results[0])
	e.a.op(opI32Eqz)
	e.a.brIf(depth)
}

// unlessResuming runs f where the program is not on its way back to a suspended pipeline.
func (e *emitter) unlessResuming(f func()) {
	e.a.get(e.resume)
	e.a.op(opI32Eqz)
	e.a.ifThen()
	e.scoped(f)
	e.a.end()
}

// cond writes a branch.
func (e *emitter) cond(it *schedule.Item) {
	n := it.Nodes[0]
	places := e.p.Addresses(n.Results())
	then, els := it.Regions[0], it.Regions[1]
	e.push(n.In[0])
	e.a.ifThen()
	e.scoped(func() {
		e.region(then)
		e.copies(then.Results, places)
	})
	e.a.els()
	e.scoped(func() {
		e.region(els)
		e.copies(els.Results, places)
	})
	e.a.end()
}

// copies brings values to their places, as if all at once.
func (e *emitter) copies(values []tensor.Value, places []int) {
	var blocks []blockCopy
	type scalarCopy struct {
		x   local
		v   tensor.Value
		dst int
	}
	var scalars []scalarCopy
	for i, v := range values {
		dst := places[i]
		w := e.p.View(v)
		if schedule.IsScalar(v) {
			if at, ok := e.p.Address(w.Root); ok && at == dst && schedule.IsScalar(w.Root) && !e.p.InLocal(w.Root) {
				continue
			}
			x := noLocal
			if !schedule.IsConstant(w.Root) {
				x = e.asLocal(v)
			}
			scalars = append(scalars, scalarCopy{x, v, dst})
			continue
		}
		size := v.DType().Size()
		if b := (blockCopy{dst, e.address(w.Root) + w.Off*size, v.Size() * size}); b.dst != b.src {
			blocks = append(blocks, b)
		}
	}
	e.blockCopies(blocks)
	for _, s := range scalars {
		e.a.get(e.a.base)
		if s.x == noLocal {
			e.push(s.v)
		} else {
			e.a.get(s.x)
		}
		e.a.store(s.v.DType(), s.dst)
	}
}

// settle stores the 64-bit integers that a loop takes from outside where its body is longer than registers reach: integer
// instructions take an operand from memory, while one that was put aside by the compiler is loaded first.
func (e *emitter) settle(body *schedule.Region) (undo func()) {
	if len(body.Nodes) < e.p.Options.Limits.Body {
		return func() {}
	}
	var settled []tensor.Value
	for _, i := range e.wide {
		v := e.scope[i]
		x, ok := e.locals[v]
		if !ok || e.homes[v] != 0 {
			continue
		}
		e.homes[v] = e.alloc(8)
		e.fixed[e.homes[v]] = true
		e.a.get(e.a.base)
		e.a.get(x)
		e.a.store(v.DType(), e.homes[v])
		settled = append(settled, v)
	}
	return func() {
		for _, v := range settled {
			delete(e.homes, v)
		}
	}
}
