package avx

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// Fold combines the elements of each row in index order, as the largest of a mixture's terms is found: four rows in a vector.
type Fold struct{ Loop }

// NewFold returns a loop that FoldsRows, nil if there is no machine code for it.
func NewFold(l *schedule.Nest, within bool) *Fold {
	if len(l.Dims) != 2 || slices.ContainsFunc(l.Folds, func(f *schedule.Fold) bool {
		x := l.Leaves[f.Node.In[0]]
		return x == nil || x.Scalar.IsValid() || x.Acc.Dyn != 0 || !slices.Equal(f.Acc.Strides, []int{8, 0})
	}) {
		return nil
	}
	return &Fold{Loop{l: l, within: within}}
}

func (s *Fold) begins() []numbers { return nil }

func (s *Fold) write(m *machine, count int) {
	b := &body{machine: m, f: doubles, s: &s.Loop, l: s.l}
	from, to := pointerRegs[0], pointerRegs[1]
	for _, f := range s.l.Folds {
		x := s.l.Leaves[f.Node.In[0]].Acc
		for i, a := range []schedule.Access{x, f.Acc} {
			m.blockStart(pointerRegs[i], a.Strides[0], a.Short)
		}
		rows := func(n int) {
			b.count = n
			sum := b.room()
			m.Load(sum, m.constant(schedule.Identity(f.Node)))
			for j := range s.l.Dims[1] {
				y := b.gather(func(k int) native.Operand { return native.At(from, x.Addr+j*x.Strides[1]+k*x.Strides[0]) })
				next := b.combine(f.Node.Op, native.Register(sum), native.Register(y))
				b.locked = [16]bool{}
				b.locked[next] = true
				sum = next
			}
			m.StoreFirst(native.At(to, f.Acc.Addr), sum, n)
			b.locked = [16]bool{}
		}
		if count >= 4 {
			m.Zero(native.DX)
			top := m.Here()
			rows(4)
			m.AddInt(from, 4*x.Strides[0])
			m.AddInt(to, 32)
			m.AddInt(native.DX, 4)
			m.While(native.DX, count&^3, top)
		}
		if count%4 > 0 {
			rows(count % 4)
		}
	}
}
