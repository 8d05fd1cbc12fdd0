package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// View is a Value as strided access to another: element (i0, i1, …) of the Value is the element of root with the flat
// index off + Σ strides[k]·ik + Σ dyn. Broadcast, reshape, slice, transpose and reverse are views and cost nothing; so
// is a dynamic slice, whose start enters through dyn.
type View struct {
	Root    tensor.Value
	Off     int
	Strides []int
	Dyn     []DynTerm
}

// DynTerm adds stride·clamp(start, 0, limit) to a flat index, or stride·(limit - clamp(start, 0, limit)).
type DynTerm struct {
	Start  tensor.Value
	Stride int
	Limit  int
	Back   bool
}

// View returns what v is a view of: itself where it has memory of its own.
func (p *Plan) View(v tensor.Value) View {
	p.Steps++
	n := v.Node()
	if len(n.Shape) == 0 && !IsView(n.Op) {
		return View{Root: v}
	}
	if w := p.views.of(n); w.Root.IsValid() {
		return w
	}
	w := Own(v)
	if !p.solid[v] {
		w = p.Through(v)
	}
	*p.views.at(n) = w
	return w
}

// Own returns v as a view of itself.
func Own(v tensor.Value) View { return View{Root: v, Strides: tensor.Strides(v.Shape())} }

// Through returns what v is a view of, also where it is copied into memory of its own.
func (p *Plan) Through(v tensor.Value) View {
	n := v.Node()
	switch n.Op {
	case tensor.OpBroadcast:
		x := p.View(n.In[0])
		w := View{Root: x.Root, Off: x.Off, Dyn: x.Dyn, Strides: make([]int, len(n.Shape))}
		for i, a := range n.Attr.Axes {
			if n.In[0].Shape()[i] != 1 {
				w.Strides[a] = x.Strides[i]
			}
		}
		return w
	case tensor.OpReshape:
		x := p.View(n.In[0])
		if st, ok := reshapeStrides(n.In[0].Shape(), x.Strides, n.Shape); ok {
			return View{Root: x.Root, Off: x.Off, Dyn: x.Dyn, Strides: st}
		}
	case tensor.OpTranspose:
		x := p.View(n.In[0])
		w := View{Root: x.Root, Off: x.Off, Dyn: x.Dyn}
		for _, a := range n.Attr.Axes {
			w.Strides = append(w.Strides, x.Strides[a])
		}
		return w
	case tensor.OpSlice:
		x := p.View(n.In[0])
		w := View{Root: x.Root, Off: x.Off, Dyn: x.Dyn}
		for i, st := range x.Strides {
			w.Off += n.Attr.Start[i] * st
			w.Strides = append(w.Strides, st*n.Attr.Step[i])
		}
		return w
	case tensor.OpReverse:
		x := p.View(n.In[0])
		w := View{Root: x.Root, Off: x.Off, Dyn: x.Dyn, Strides: slices.Clone(x.Strides)}
		for _, a := range n.Attr.Axes {
			w.Off += (n.Shape[a] - 1) * w.Strides[a]
			w.Strides[a] = -w.Strides[a]
		}
		return w
	case tensor.OpDynamicSlice:
		return p.View(n.In[0]).from(n)
	}
	return Own(v)
}

// from returns the part of view x that dynamic slice n takes.
func (x View) from(n *tensor.Node) View {
	w := View{Root: x.Root, Off: x.Off, Strides: x.Strides, Dyn: slices.Clone(x.Dyn)}
	for i, start := range n.In[1:] {
		if limit := n.In[0].Shape()[i] - n.Shape[i]; limit > 0 {
			t := DynTerm{Start: start, Stride: x.Strides[i], Limit: limit}
			if t.Stride < 0 { // from the other end, so that no index falls below zero
				w.Off += t.Stride * limit
				t.Stride, t.Back = -t.Stride, true
			}
			w.Dyn = append(w.Dyn, t)
		}
	}
	return w
}

// reshapeStrides returns the strides of a strided array of the old shape seen in a new shape, and false where no
// strides express it. Dimensions of length one are free.
func reshapeStrides(oldShape, oldStrides, newShape []int) ([]int, bool) {
	var od, os []int
	for i, n := range oldShape {
		if n != 1 {
			od, os = append(od, n), append(os, oldStrides[i])
		}
	}
	out := make([]int, len(newShape))
	oi := 0
	for ni := 0; ni < len(newShape); {
		if newShape[ni] == 1 {
			ni++
			continue
		}
		if oi == len(od) {
			return nil, false
		}
		// Match a run of new dimensions with a run of old ones of equal product.
		nj, oj := ni+1, oi+1
		np, op := newShape[ni], od[oi]
		for np != op {
			if np < op {
				if nj == len(newShape) {
					return nil, false
				}
				np *= newShape[nj]
				nj++
			} else {
				if oj == len(od) {
					return nil, false
				}
				op *= od[oj]
				oj++
			}
			if np == 0 || op == 0 {
				return nil, false
			}
		}
		for k := oi; k+1 < oj; k++ {
			if os[k] != od[k+1]*os[k+1] {
				return nil, false
			}
		}
		st := os[oj-1]
		for k := nj - 1; k >= ni; k-- {
			out[k] = st
			st *= newShape[k]
		}
		ni, oi = nj, oj
	}
	return out, oi == len(od)
}

// dense reports whether w visits a block of size n elements of its root in row-major order without gaps.
func (w View) dense(shape []int) bool {
	n := 1
	for i := len(shape) - 1; i >= 0; i-- {
		if shape[i] != 1 && w.Strides[i] != n {
			return false
		}
		n *= shape[i]
	}
	return true
}

// identity reports whether element i of the view is element i of its root, for all of the root.
func (w View) identity(shape []int) bool {
	return w.Off == 0 && len(w.Dyn) == 0 && w.dense(shape) && tensor.NumElements(shape) == w.Root.Size()
}
