package coordinates

// This file makes the states of a recurrence coordinates, one at a time.
//
// Let a state be s = a + b·w in the current coordinates, where w is one of them, a and b do not depend on w, and b is
// never zero. Then replacing w by s is a bijection, with inverse w = (s − a)/b and Jacobian determinant 1/b. This is a
// pivot. Any sequence of pivots is a bijection whose determinant is the product of theirs, so correctness rests on
// pivot alone. The choice of w decides only whether the result is sparse.

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// maxExpression limits the scalars that compute one state. More indicate that it depends on the whole past.
	maxExpression = 4096
	// maxGap is the number of consecutive states of a series that may lack an innovation.
	maxGap = 16
)

// exchange records a pivot.
type exchange struct {
	state, replaced id
	scale           id // b
}

// pivoter changes the coordinates of a graph.
type pivoter struct {
	*expander
	exchanges []exchange
	siteSize  []int32 // for each slot
	// An opaque value is computed from v as if that were the position, so the slots that it reads must not change.
	pinned       []bool
	pinnedOpaque map[int32]bool

	order []id    // the result of the latest walk
	index []int32 // for each scalar in order, its index there
}

func newPivoter(e *expander) *pivoter {
	return &pivoter{expander: e, siteSize: e.siteSizes(len(e.position)), pinned: make([]bool, len(e.position)),
		pinnedOpaque: map[int32]bool{}}
}

// walk sets p.order to the scalars that compute x from the coordinates, operands first. It leaves out those for which
// skip, if given, is true. It fails if x is unknown or too large.
func (p *pivoter) walk(x id, skip func(id) bool) bool {
	p.order = p.order[:0]
	p.index = append(p.index, make([]int32, len(p.scalars)-len(p.index))...)
	return x != unknown && p.visit(x, skip) && p.spend(len(p.order))
}

func (p *pivoter) visit(x id, skip func(id) bool) bool {
	if skip != nil && skip(x) {
		return true
	}
	x = p.resolve(x)
	if i := int(p.index[x]); i < len(p.order) && p.order[i] == x {
		return true
	}
	if s := &p.scalars[x]; !s.free {
		for _, operand := range s.in {
			if operand != unknown && !p.visit(operand, skip) {
				return false
			}
		}
	}
	p.index[x], p.order = int32(len(p.order)), append(p.order, x)
	return len(p.order) <= maxExpression
}

// computable walks x and reports whether it can be computed from v. If so, that remains true after further pivots.
func (p *pivoter) computable(x id) bool {
	if !p.walk(x, nil) {
		return false
	}
	for _, y := range p.order {
		if s := &p.scalars[y]; s.op == opOpaque && !p.pin(s.origin) {
			return false
		}
	}
	return true
}

func (p *pivoter) allComputable(xs []id) bool {
	return !slices.ContainsFunc(xs, func(x id) bool { return !p.computable(x) })
}

// pin keeps the slots that an opaque value reads from changing. It fails if one has changed already.
func (p *pivoter) pin(opaque int32) bool {
	if p.pinnedOpaque[opaque] {
		return true
	}
	read := p.reads(p.opaque[opaque].Node())
	for _, r := range read {
		if slices.ContainsFunc(p.position[r.From:r.To], func(x id) bool { return !p.scalars[x].free }) {
			return false
		}
	}
	for _, r := range read {
		for slot := r.From; slot < r.To; slot++ {
			p.pinned[slot] = true
		}
	}
	p.pinnedOpaque[opaque] = true
	return true
}

// pivot makes state a coordinate in place of w, if that is provably a bijection. state must just have been found
// computable.
func (p *pivoter) pivot(state, w id) bool {
	s, slot := p.scalars[state], p.scalars[w].slot
	if s.image.undefined || p.pinned[slot] {
		return false
	}
	form, ok := p.affineIn(w)
	if !ok || form.slope == unknown || !p.scalars[form.slope].image.nonZero() {
		return false
	}
	residual := p.apply(tensor.OpSub, s.dtype, s.origin, state, form.intercept)
	inverse := p.apply(tensor.OpDiv, s.dtype, s.origin, residual, form.slope)
	if inverse == unknown {
		return false
	}
	p.scalars[state].free, p.scalars[state].slot = true, slot
	p.scalars[w].free, p.scalars[w].alias = false, inverse
	p.exchanges = append(p.exchanges, exchange{state, w, form.slope})
	return true
}

// undo reverts all but the first n pivots.
func (p *pivoter) undo(n int) {
	for _, x := range slices.Backward(p.exchanges[n:]) {
		p.scalars[x.state].free = false
		p.scalars[x.replaced].free, p.scalars[x.replaced].alias = true, unknown
	}
	p.exchanges = p.exchanges[:n]
}

// affine is intercept + slope·w, where neither depends on w.
type affine struct {
	intercept, slope id
	depends          bool // on w; otherwise the slope is 0
}

// affineIn writes the scalar of the latest walk as an affine function of the coordinate w, or fails.
func (p *pivoter) affineIn(w id) (affine, bool) {
	dtype := p.scalars[w].dtype
	zero := p.number(dtype, 0)
	forms := make([]affine, len(p.order))
	for i, x := range p.order {
		s := p.scalars[x]
		forms[i] = affine{intercept: x, slope: zero}
		if x == w {
			forms[i] = affine{zero, p.number(dtype, 1), true}
		}
		var in [3]affine
		for k, operand := range s.in {
			if operand != unknown && !s.free {
				in[k] = forms[p.index[p.resolve(operand)]]
			}
		}
		if in[0].depends || in[1].depends || in[2].depends {
			if forms[i] = p.affineOperation(&s, in[0], in[1], in[2]); !forms[i].depends {
				return affine{}, false
			}
		}
	}
	return forms[len(forms)-1], true
}

// affineOperation applies the operation of s to operands of which one depends on w. It returns the zero value if the
// result is not affine.
func (p *pivoter) affineOperation(s *scalar, x, y, z affine) affine {
	op := func(in ...id) id { return p.apply(s.op, s.dtype, s.origin, in...) }
	switch {
	case s.op == tensor.OpNeg:
		return affine{op(x.intercept), op(x.slope), true}
	case s.op == tensor.OpAdd || s.op == tensor.OpSub:
		return affine{op(x.intercept, y.intercept), op(x.slope, y.slope), true}
	case (s.op == tensor.OpMul || s.op == tensor.OpDiv) && !y.depends:
		return affine{op(x.intercept, y.intercept), op(x.slope, y.intercept), true}
	case s.op == tensor.OpMul && !x.depends:
		return affine{op(x.intercept, y.intercept), op(x.intercept, y.slope), true}
	case s.op == tensor.OpSelect && !x.depends:
		return affine{op(x.intercept, y.intercept, z.intercept), op(x.intercept, y.slope, z.slope), true}
	}
	return affine{}
}

// role says what a scalar is to a recurrence. Steps and series count from 1, so that 0 means none.
type role struct {
	stateAt int32 // the first step at which it is a state
	inputAt int32 // the step that reads it, or severalSteps
	series  int32 // the series of which it became a coordinate
}

const severalSteps = -1

// roles classifies the scalars of a recurrence. It returns nil if a state cannot be analysed, or if none reads an
// earlier one.
func (p *pivoter) roles(states [][]id) []role {
	roles, recurrent := make([]role, len(p.scalars)), false
	for t, row := range states {
		step := int32(t + 1)
		earlier := func(x id) bool {
			is := roles[x].stateAt != 0 && roles[x].stateAt < step
			recurrent = recurrent || is && p.scalars[x].op != tensor.OpConst
			return is
		}
		for _, state := range row {
			if !p.walk(state, earlier) {
				return nil
			}
			for _, x := range p.order {
				if r := &roles[x]; r.inputAt == 0 {
					r.inputAt = step
				} else if r.inputAt != step {
					r.inputAt = severalSteps
				}
			}
			roles[state].stateAt = cmp.Or(roles[state].stateAt, step)
		}
	}
	if !recurrent {
		return nil
	}
	return roles
}

// centre makes the states of a recurrence coordinates. states[t][i] is series i at step t. It reports whether each
// state is now a small expression in v; if not, the caller must undo its pivots.
func (p *pivoter) centre(states [][]id) bool {
	roles := p.roles(states)
	if roles == nil {
		return false
	}
	gaps, stepsWithPivot := map[int]int{}, 0
	for t, row := range states {
		before := len(p.exchanges)
		for i, state := range row {
			s := &p.scalars[state]
			if s.free || s.alias != unknown || s.op == tensor.OpConst || roles[state].stateAt != int32(t+1) {
				continue
			}
			if !p.computable(state) {
				return false
			}
			candidates := p.candidates(roles, role{inputAt: int32(t + 1), series: int32(i + 1)}, len(states))
			if slices.ContainsFunc(candidates, func(w id) bool { return p.pivot(state, w) }) {
				roles[state].series, gaps[i] = int32(i+1), 0
			} else if gaps[i]++; gaps[i] > maxGap {
				return false
			}
		}
		if len(p.exchanges) > before {
			stepsWithPivot++
		}
	}
	return 2*stepsWithPivot >= len(states)
}

// candidates returns the coordinates of the latest walk that a state of the given step and series may replace, best
// first. These are its innovations: inputs of this step alone, from a site large enough to supply most steps. Then
// come the states of other series, such as the slope that drives a level without noise of its own.
func (p *pivoter) candidates(roles []role, of role, steps int) []id {
	var innovations, others []id
	size := func(x id) int { return int(p.siteSize[p.scalars[x].slot]) }
	for _, x := range slices.Backward(p.order) {
		switch {
		case !p.scalars[x].free:
		case roles[x].series != 0:
			if roles[x].series != of.series {
				others = append(others, x)
			}
		case roles[x].inputAt == of.inputAt && 2*size(x) >= steps:
			innovations = append(innovations, x)
		}
	}
	slices.SortStableFunc(innovations, func(x, y id) int { return cmp.Compare(size(y), size(x)) })
	return append(innovations, others...)
}
