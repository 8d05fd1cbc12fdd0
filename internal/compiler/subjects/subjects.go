// Package subjects finds independent subjects in a traced program, and divides them into parts for several cores.
//
// A subject is any unit with a costly loop of its own: a patient whose ODE is solved, or a series that is filtered. In a program
// without loops, it is a unit along an axis of large arrays, such as a gene or a respondent. The program
// is usually a log density with its gradient, so this serves every front end, and custom derivatives. The parts
// become the iterations of a Scan without carries, which every engine can run, and the wasm engine runs concurrently.
//
// Subjects arrive in three forms:
//
//   - A batch lies along an axis of the arrays, as after vmap. The axis is propagated from a loop or a large sum, as
//     in XLA's SPMD partitioner (batch.go, axes.go, sums.go). Gathers must stay within a subject (indices.go), and a loop
//     that waits for its last subject must leave the others alone (idle.go). What mixes subjects runs between stages
//     (stages.go), whose instructions are emitted once for the width of a part (emit.go).
//   - The iterations of a loop, as in jax.lax.map, are separated from its carries by loop distribution (distribute.go).
//   - A loop over the records of all subjects is cut where its state is reset (segments.go).
//
// Whatever can't be proved independent stays as it is.
package subjects

import (
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Result is a program with divided subjects.
type Result struct {
	Func  *tensor.Func // takes the original's parameters, and then Data
	Data  []*tensor.Array
	Parts int // the number of cores that it can use
}

// limits say which divisions pay. Work is as package workload estimates it.
type limits struct {
	parts    int     // the most parts of a batch: a power of two
	work     float64 // of a part, so that it is worth waking a thread for: some 100 µs
	elements float64 // the fewest consecutive elements of a part's arrays; shorter inner loops are slow
	traffic  float64 // the least work for each element that is copied into or out of a part
	share    float64 // of the program's work that must run in parts, or further cores would gain little
	repeated float64 // the most work that is done more than once, relative to the rest
}

// usual was tuned so that BenchmarkSubjects in the Stan front end is no slower on one core.
var usual = limits{parts: 16, work: 500_000, elements: 8, traffic: 8, share: 2.0 / 3, repeated: 0.1}

// Without loops, whole vectors make an operation quicker, so a part needs more work, and its copy of the data may be larger.
// Tuned on a choice model, which the usual limits left whole, and was no slower on one core.
const unitTraffic = 3

// Divide returns f with its subjects divided, or nil if it has none that are worth it. The first parameter of f is the
// position, and data returns the elements of the others. The results change only by rounding, which depends on nothing but
// f and the data. Custom derivatives are lost.
func Divide(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error) {
	l := usual
	if !HasLoop(f) {
		l.work, l.traffic = workload.OfPart, unitTraffic
	}
	return divide(f, data, l)
}

// HasLoop reports whether the subjects of f would be those of its loops.
func HasLoop(f *tensor.Func) bool {
	return f.Body.Contains(tensor.OpWhile) || f.Body.Contains(tensor.OpScan)
}

func divide(f *tensor.Func, data func(param int) *tensor.Array, l limits) (*Result, error) {
	if workload.Threads.Of(f.Body.Nodes...) < 2*l.work {
		return nil, nil
	}
	p := newProgram(simplify.Run(f), data, l)
	if HasLoop(f) {
		p.findBatches()
	} else {
		p.findUnits()
	}
	parts, parallel := 0, 0.0
	w := &rewriter{program: p, schedule: p.schedule(), loops: map[*tensor.Node]dividedLoop{}}
	for _, n := range p.f.Body.Nodes {
		if b := p.batchOf[n]; b != nil {
			parts = max(parts, b.parts)
		} else if d := p.divideLoop(n); d != nil {
			w.loops[n] = d
			parts = max(parts, min(d.parts(), l.parts))
		} else {
			continue
		}
		parallel += workload.Threads.Of(n)
	}
	if parts == 0 || parallel < l.share*workload.Threads.Of(p.f.Body.Nodes...) {
		return nil, nil
	}
	g, err := tensor.TraceLike(p.f, w.rewrite)
	if err != nil {
		return nil, err
	}
	out := &Result{Parts: parts}
	var kept []int
	out.Func, kept = simplify.Used(g, len(f.In))
	for _, param := range kept {
		out.Data = append(out.Data, w.added[param-len(f.In)])
	}
	return out, nil
}

// dividedLoop is a loop whose iterations can run in parts.
type dividedLoop interface {
	parts() int
	// emit returns the loop's results, given its operands.
	emit(w *rewriter, in []tensor.Value) []tensor.Value
}

// divideLoop returns nil if n is no such loop.
func (p *program) divideLoop(n *tensor.Node) dividedLoop {
	if d := p.distribute(n); d != nil {
		return d
	}
	return p.segment(n)
}
