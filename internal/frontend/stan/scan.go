package stan

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/loops"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces the body of a loop once, as a scan like jax.lax.scan. Scans nest. Package loops then vectorizes
// whatever does not depend on the previous step, so a loop over subjects around a loop over trials becomes one loop over
// trials that computes all subjects at once. A scan is built in three passes:
//
//  1. The ints that depend only on data are computed for each step (knownpart.go).
//  2. The body is traced and discarded, to record which elements each step reads and writes (dataflow.go).
//  3. The body is traced with a window of each variable that it assigns to (window.go, carried.go).

// scan is a loop whose body is traced once. Its body has no break or return: see exits.go.
type scan struct {
	m      *interpreter
	pos    syntax.Pos
	body   syntax.Statement
	loop   *iterations // nil for a while loop
	cond   syntax.Expr // of a while loop
	counts []int       // the number of iterations in each enclosing lane; shorter runs are padded with inactive steps
	known  []*knownVariable
	lanes  *values.Lanes // the steps, in the latest pass

	splittable bool  // the steps may be split into classes of equal sizes: see sizeclasses.go
	class      []int // of each step; nil if they are not split
	classes    int

	// For an outermost loop: see buckets.go, and the fields of values.Lanes.
	mayBeIndependent bool // no dependence between its iterations is known
	bucket           []int
	onPadding        func(longest []int, copies int)
	number           int // in the watcher, which all buckets share
}

// run traces the loop, after knownPart.
func (l *scan) run(reason string) {
	m, steps := l.m, slices.Max(l.counts)
	if steps == 0 {
		return
	}
	if steps*len(l.counts) > min(maxIterations, max(maxPadding*l.total(), maxFreelyPadded)) {
		panic(&values.VectorizeError{Reason: "the lengths of an inner loop differ too much"})
	}
	if values.Reserve(m.state.Lanes, steps); m.state.Lanes == nil {
		l.runOutermost(reason)
	} else {
		l.emit(l.analyseBySize(), reason)
	}
	for _, k := range l.known {
		m.store(k.outer, values.SelectAll(k.outer.typ, k.outer.shape()), k.last, false)
	}
}

// A scan of more than maxFreelyPadded steps, including the inactive ones, may have maxPadding for each iteration.
const maxFreelyPadded, maxPadding = 1 << 23, 32

// total returns the number of iterations in all runs of the loop.
func (l *scan) total() (total int) {
	for _, n := range l.counts {
		total += n
	}
	return total
}

// emit is the last pass, given the accesses that the analysis found.
func (l *scan) emit(accesses []recorded, reason string) {
	m, steps := l.m, slices.Max(l.counts)
	run := loopRun{l.pos, runsVectorized, l.total(), ""}
	if l.bucket != nil {
		run.reason = "its iterations are bucketed by length"
	}
	var vars []*carried
	for _, v := range accesses {
		w := values.Memoize(m.state.Memo, "window", func() *window { return newWindow(v.record) }, v.record.inputs()...)
		if vars = append(vars, m.carry(v.outer, v.record, w)); w.dependent && run.how == runsVectorized {
			run.how, run.reason = runsAsScan, dependsThrough(v.outer)
		}
	}
	if run.how == runsAsScan && reason != "" {
		run.reason = reason
	}
	m.noteLoop(run)
	if m.state.Placeholder.IsValid() { // an enclosing scan only needs to know what this one reads and writes
		for _, c := range vars {
			l.storePlaceholders(c, steps)
		}
	} else {
		l.trace(vars, steps)
	}
}

// recorded is a variable with the accesses that a scan makes to it.
type recorded struct {
	outer  *variable
	record *accessRecord
}

// analyse returns the accesses to the variables that the steps assign to, other than those that are known in each step.
func (l *scan) analyse() (vars []recorded) {
	m := l.m
	m.discarding(func(index tensor.Value) {
		assigned := m.assignedVariables(l.body)
		l.step(index, func() {
			for _, v := range assigned {
				if slices.ContainsFunc(l.known, func(k *knownVariable) bool { return k.outer == v && k.steps != nil }) {
					continue
				}
				inner := m.shadow(v, m.state.Wrap(v.typ, v.shape(), m.state.Lanes, m.state.Placeholder))
				inner.record = &accessRecord{lanes: m.state.Lanes, size: inner.value.Size(), conditions: len(m.conditions), sumOnly: true}
				vars = append(vars, recorded{v, inner.record})
			}
		}, func() {})
	})
	return vars
}

// shadow declares a variable that stands for v in the current lanes.
func (m *interpreter) shadow(v *variable, value *values.Value) *variable {
	m.declared++
	inner := &variable{
		name: v.name, number: m.declared, typ: v.typ, dims: v.shape(), lanes: m.state.Lanes, value: value, isVar: v.isVar,
		lengths: v.lengths, raggedAxis: v.raggedAxis,
	}
	m.scope.names[v.name] = inner
	return inner
}

// stepGrid lays out the steps of a scan, with equally many in each run, that is, in each enclosing lane.
type stepGrid struct {
	run     []int
	active  []bool    // whether the run is; nil means all
	running []float64 // 0 for the padding after the end of an active run, else 1
	padded  bool
}

func gridOf(parent *values.Lanes, counts []int) stepGrid {
	steps := slices.Max(counts)
	g := stepGrid{run: make([]int, steps*len(counts)), running: slices.Repeat([]float64{1}, steps*len(counts))}
	if parent.ActiveMask() != nil {
		g.active = make([]bool, len(g.run))
	}
	for run, n := range counts {
		for lane := run * steps; lane < (run+1)*steps; lane++ {
			if g.run[lane] = run; g.active != nil {
				g.active[lane] = parent.Active[run]
			}
		}
		if n < steps && parent.IsActive(run) {
			clear(g.running[run*steps+n : (run+1)*steps])
			g.padded = true
		}
	}
	return g
}

// step traces the body for the step with the given index. It calls before and after in the step's lanes and scope.
func (l *scan) step(index tensor.Value, before, after func()) {
	m, parent, steps := l.m, l.m.state.Lanes, slices.Max(l.counts)
	grid := values.Memoize(m.state.Memo, "grid", func() stepGrid { return gridOf(parent, l.counts) }, l.counts, parent.ActiveMask())
	lanes := &values.Lanes{Parent: parent, ParentLane: grid.run, Active: grid.active, Step: index, Bucket: l.bucket, OnPadding: l.onPadding}
	running := &values.Value{Type: syntax.Of(syntax.Int), Lanes: lanes, Numbers: grid.running}
	defer m.restore(m.position())
	defer m.locateError()
	l.lanes = lanes
	m.watcher.enter(lanes, cmp.Or(l.number, m.watcher.next()))
	m.state.Lanes, m.state.Trace, m.loopIndices = lanes, index, append(slices.Clip(m.loopIndices), index)
	m.scope, m.padding, m.copies = &scope{m.scope, map[string]*variable{}}, true, 1
	for _, k := range l.known {
		if k.steps != nil {
			m.shadow(k.outer, k.inSteps(lanes))
		}
	}
	before()
	body := func() outcome {
		if l.loop != nil {
			m.declareLoopVariable(l.loop, l.indices(parent, steps))
		}
		return m.iteration(l.body)
	}
	switch {
	case l.class != nil:
		l.forEachClass(running, body)
	case grid.padded:
		m.ifConvert(running, m.withActive(running, true, body), func() outcome { return outcome{} })
	default:
		body()
	}
	after()
}

// indices returns the loop variable, or the index into the container, in each step.
func (l *scan) indices(parent *values.Lanes, steps int) []float64 {
	s := l.m.state
	if l.bucket == nil {
		return s.Ranges(s.Broadcast(l.loop.first, parent), steps)
	}
	all := s.Ranges(l.loop.first, l.loop.total)
	return values.Memoize(s.Memo, "bucket", func() []float64 { return pick(all, l.bucket) }, all, l.bucket)
}

// trace emits the scan.
func (l *scan) trace(vars []*carried, steps int) {
	m := l.m
	traced := func(v *values.Value) tensor.Value { return tensor.In(m.state.Trace, m.state.Tensor(v)) }
	var state []tensor.Value
	var params []tensor.Param
	inputs := make([]tensor.Value, len(vars))
	for i, c := range vars {
		if c.state != nil {
			state, params = append(state, traced(c.state)), append(params, tensor.Param{DType: m.state.Float, Shape: c.state.Shape})
		}
		if c.input != nil {
			inputs[i] = traced(c.input).Reshape(steps, -1)
		}
	}
	if slices.ContainsFunc(vars, func(c *carried) bool { return c.seriesStride != 0 }) { // a renewalState
		for _, d := range []tensor.DType{tensor.I32, m.state.Float} {
			state, params = append(state, tensor.In(m.state.Trace, tensor.Zeros(d))), append(params, tensor.Param{DType: d})
		}
	}
	var terms *stepTerms
	body := tensor.RegionOf(m.state.Trace, append(params, tensor.Param{DType: tensor.I32}), func(p []tensor.Value) (results []tensor.Value) {
		first := len(m.terms)
		l.step(p[len(state)], func() { l.enter(vars, p[:len(state)], inputs) }, func() {
			results = l.leave(vars)
			terms, results = m.takeStepTerms(first, results)
		})
		return results
	})
	copied := m.profiler.copying(body)
	last, outputs := loops.Run(body, state, steps)
	copied()
	for _, c := range vars {
		var end, output tensor.Value
		if c.state != nil {
			end, last = last[0], last[1:]
		}
		if c.hasOutput() {
			output, outputs = outputs[0], outputs[1:]
		}
		m.storeBack(c, end, output)
	}
	m.addStepTerms(terms, outputs)
}

// enter declares the inner variables of a step, given its carry.
func (l *scan) enter(vars []*carried, carry, inputs []tensor.Value) {
	for i, c := range vars {
		var state tensor.Value
		if c.state != nil {
			state, carry = carry[0], carry[1:]
		}
		c.inner = l.m.shadow(c.outer, c.enter(l.m.state, state, inputs[i]))
		if c.inner.isSum = c.sum; !c.plain {
			c.inner.window = c.window
		}
	}
	if len(carry) > 0 {
		renewal := &renewalState{step: carry[0], sum: carry[1]}
		for _, c := range vars {
			c.inner.renewal = renewal
		}
	}
}

// leave returns the next carry, followed by the outputs of the step.
func (l *scan) leave(vars []*carried) []tensor.Value {
	var carry, outputs []tensor.Value
	for _, c := range vars {
		next, output := c.leave(l.m.state)
		if c.state != nil {
			carry = append(carry, next)
		}
		if c.hasOutput() {
			outputs = append(outputs, output)
		}
	}
	if len(vars) > 0 && vars[0].inner.renewal != nil {
		renewal := vars[0].inner.renewal
		carry = append(carry, renewal.step.Add(1), renewal.sum)
	}
	return append(carry, outputs...)
}

// storePlaceholders assigns to the elements that the scan would assign to.
func (l *scan) storePlaceholders(c *carried, steps int) {
	var last, outputs tensor.Value
	if c.state != nil {
		last = l.m.state.Placeholder.BroadcastTo(c.state.Shape...)
	}
	if c.fixed && c.sum {
		outputs = l.m.state.Placeholder.BroadcastTo(steps, c.slots)
	} else if c.hasOutput() {
		outputs = l.m.state.Placeholder.BroadcastTo(steps, len(c.results))
	}
	l.m.storeBack(c, last, outputs)
}
