package pass

// This file computes a shard's derived columns, such as the bases of tensor smooths and Gaussian processes, once for all
// positions of a pass.

import (
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// derivedRows is the height of the blocks in which derived columns are computed. Their intermediate results, up to some
// kB per row, then stay in the CPU's cache.
const derivedRows = 128

// deriver computes derived columns. It is safe for concurrent use.
type deriver struct {
	program *Program
	f       *compiled.Func
	out     []tensor.Param // for a whole shard
	blocks  int            // in a shard

	spare sync.Pool // of the results of derive

	mu   sync.Mutex // guards the field below
	idle []engine.Session
}

// splitDerived is reduce.HoistRowsAndBases for p.Density. Derived columns must not depend on the number of rows in a shard.
func splitDerived(p *Program) (derive, rest *tensor.Func, err error) {
	derive, rest, err = reduce.HoistRowsAndBases(p.Density, len(p.Columns))
	if derive == nil || err != nil {
		return nil, rest, err
	}
	if _, used := simplify.Used(derive, paramRows); slices.Contains(used, paramRows) {
		return nil, p.Density, nil
	}
	finite := finiteNodes(derive)
	for i, v := range derive.Body.Results { // or else each gradient would make a guarded copy of a basis
		rest.In[paramData+len(p.Shared)+i].Finite = finite[v.Node()]
	}
	return derive, rest, nil
}

// finiteNodes marks the nodes that are piecewise polynomials in finite parameters. Like package grad, it ignores overflow.
func finiteNodes(f *tensor.Func) map[*tensor.Node]bool {
	finite := map[*tensor.Node]bool{}
	for i, v := range f.Body.Params {
		finite[v.Node()] = f.In[i].Finite || !v.DType().IsFloat()
	}
	for _, n := range f.Body.Nodes {
		is := !slices.ContainsFunc(n.In, func(v tensor.Value) bool { return !finite[v.Node()] })
		switch n.Op {
		case tensor.OpConst:
			is = !slices.ContainsFunc(n.Attr.Array.Float64s(), func(x float64) bool { return math.IsInf(x, 0) || math.IsNaN(x) })
		case tensor.OpDiv:
			divisors, known := tensor.Static(n.In[1])
			is = is && known && !slices.Contains(divisors, 0)
		case tensor.OpAdd, tensor.OpSub, tensor.OpMul, tensor.OpNeg, tensor.OpMin, tensor.OpMax, tensor.OpFloor, tensor.OpDot,
			tensor.OpSelect, tensor.OpConvert, tensor.OpBroadcast, tensor.OpReshape, tensor.OpTranspose, tensor.OpSlice,
			tensor.OpConcat, tensor.OpPad, tensor.OpTake:
		default:
			is = false
		}
		finite[n] = is || !n.DType.IsFloat()
	}
	return finite
}

// newDeriver compiles the first result of splitDerived.
func newDeriver(p *Program, f *tensor.Func) (_ *deriver, err error) {
	d := &deriver{program: p, out: f.Out, blocks: 1}
	first := paramData + len(p.Shared)
	if row := reduce.Resize(f, first, 1); row != nil && p.Height()%derivedRows == 0 {
		if f, err = acrossRows(row, first); err != nil {
			return nil, err
		}
		d.blocks = p.Height() / derivedRows
	}
	d.f, err = compiled.Bind(engines.Host(), f, nil)
	return d, err
}

// acrossRows returns the program of a block, given that of one row, whose columns are the parameters from first on. The
// rows are the last axis of its intermediate results, since a row of a basis is too short for vector instructions.
func acrossRows(row *tensor.Func, first int) (*tensor.Func, error) {
	in := slices.Clone(row.In)
	batched := make([]bool, len(in))
	for i := first; i < len(in); i++ {
		in[i].Shape = append([]int{derivedRows}, in[i].Shape[1:]...)
		batched[i] = true
	}
	lanes, err := vmap.Of(row, derivedRows, batched)
	if err != nil {
		return nil, err
	}
	return tensor.Trace(row.Name, row.Float, in, func(args []tensor.Value) []tensor.Value {
		args = slices.Clone(args)
		for i := first; i < len(in); i++ {
			args[i] = args[i].Reshape(derivedRows, -1).Transpose().Reshape(lanes.In[i].Shape...)
		}
		out := lanes.ApplyWith(nil, args...)
		for i, v := range out {
			out[i] = v.Reshape(-1, derivedRows).Transpose()
		}
		return out
	})
}

// bytes returns the size of a shard's derived columns.
func (d *deriver) bytes() (n int64) {
	for _, p := range d.out {
		n += int64(engine.SizeOf(p))
	}
	return n
}

// derive returns the columns derived from those of a padded shard.
func (d *deriver) derive(columns [][]byte) (*[][]byte, error) {
	s, err := d.take()
	if err != nil {
		return nil, err
	}
	defer d.put(s)
	out, ok := d.spare.Get().(*[][]byte)
	if !ok {
		out = new([][]byte)
		for _, p := range d.out {
			*out = append(*out, make([]byte, engine.SizeOf(p)))
		}
	}
	first := paramData + len(d.program.Shared)
	for k := range d.blocks {
		block := func(b []byte) []byte { return b[k*(len(b)/d.blocks):][:len(b)/d.blocks] }
		for i, b := range columns {
			err = errors.Join(err, s.Put(first+i, block(b)))
		}
		err = errors.Join(err, s.Run())
		for i, b := range *out {
			err = errors.Join(err, s.Get(i, block(b)))
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// recycle takes back a result of derive.
func (d *deriver) recycle(columns *[][]byte) { d.spare.Put(columns) }

// take returns an idle session, or a new one.
func (d *deriver) take() (engine.Session, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if last := len(d.idle) - 1; last >= 0 {
		s := d.idle[last]
		d.idle = d.idle[:last]
		return s, nil
	}
	s, err := d.f.NewSession()
	if err != nil {
		return nil, err
	}
	for i, c := range d.program.Shared {
		if err := s.Put(paramData+i, c.Bytes); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

func (d *deriver) put(s engine.Session) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.idle = append(d.idle, s)
}

// close frees d, which may be nil. No call of derive may be under way.
func (d *deriver) close() (err error) {
	if d == nil {
		return nil
	}
	for _, s := range d.idle {
		err = errors.Join(err, s.Close())
	}
	return errors.Join(err, d.f.Close())
}
