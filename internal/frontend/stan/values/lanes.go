package values

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Lanes is a set of loop iterations that are evaluated together. nil is the single lane outside all loops.
type Lanes struct {
	Parent     *Lanes // the lanes of the enclosing loop, or those of which these are a subset
	ParentLane []int  // the lane of Parent that each lane belongs to
	// Step is the index of the current step if the loop is a scan. A traced value then belongs to one step and has no
	// lane axis, whereas a known value still holds all steps. Parent is then nil or a scan too, and each of its lanes
	// has the same number of steps.
	Step tensor.Value
	// Active marks the steps whose results are used; nil means all. The others compute arbitrary values.
	Active []bool
	// Optional means that the loop had better run sequentially than make a large value: see Reserve.
	Optional bool
	// Bucket lists the iterations that the steps of an outermost scan stand for, if they are only some of the loop's.
	Bucket []int
	// OnPadding, if an outermost scan has it, is called before something in it is padded. It receives the largest size
	// in each step, and the number of inner lanes per step. It may panic to have the loop traced in another way.
	OnPadding func(longest []int, copies int)
}

// IsScan reports whether the lanes are the steps of a scan.
func (l *Lanes) IsScan() bool { return l != nil && l.Step.IsValid() }

// HasAxis reports whether traced values have a lane axis.
func (l *Lanes) HasAxis() bool { return l != nil && !l.Step.IsValid() }

// IsActive reports whether the results of lane i are used.
func (l *Lanes) IsActive(i int) bool { return l == nil || l.Active == nil || l.Active[i] }

// ActiveMask returns Active, also for nil lanes.
func (l *Lanes) ActiveMask() []bool {
	if l == nil {
		return nil
	}
	return l.Active
}

// Len returns the number of lanes.
func (l *Lanes) Len() int {
	if l == nil {
		return 1
	}
	return len(l.ParentLane)
}

// Steps returns the number of steps of a scan.
func (l *Lanes) Steps() int { return l.Len() / l.Parent.Len() }

// ActiveLanes returns the lanes whose results are used.
func (l *Lanes) ActiveLanes() []int {
	these := make([]int, 0, l.Len())
	for i := range l.Len() {
		if l.IsActive(i) {
			these = append(these, i)
		}
	}
	return these
}

// IndicesIn returns, for each lane, the lane of its ancestor up that it belongs to. If up is nil, all are 0. The
// caller must not change the result.
func (l *Lanes) IndicesIn(up *Lanes) []int {
	if l != nil && up != nil && l.Parent == up {
		return l.ParentLane
	}
	at := make([]int, l.Len())
	if up == nil {
		return at
	}
	for i := range at {
		at[i] = i
	}
	for ; l != up; l = l.Parent {
		for i := range at {
			at[i] = l.ParentLane[at[i]]
		}
	}
	return at
}

// Outermost returns the lanes of the outermost loop around l, which must not be nil.
func (l *Lanes) Outermost() *Lanes {
	for l.Parent != nil {
		l = l.Parent
	}
	return l
}

// AnnouncePadding calls OnPadding for the sizes of the active lanes of a scan.
func (l *Lanes) AnnouncePadding(size func(lane int) int) {
	if !l.IsScan() || l.Outermost().OnPadding == nil {
		return
	}
	outer := l.Outermost()
	longest, copies := make([]int, outer.Len()), l.Len()/outer.Len()
	for step := range longest {
		for lane := step * copies; lane < (step+1)*copies; lane++ {
			if l.IsActive(lane) {
				longest[step] = max(longest[step], size(lane))
			}
		}
	}
	outer.OnPadding(longest, copies)
}

// nest returns l and the lanes that enclose it, outermost first.
func (l *Lanes) nest() []*Lanes {
	if l == nil {
		return nil
	}
	return append(l.Parent.nest(), l)
}

// depth returns the nesting depth of l, which is 1 for an outermost loop.
func (l *Lanes) depth() int {
	n := 0
	for ; l != nil; l = l.Parent {
		n++
	}
	return n
}
