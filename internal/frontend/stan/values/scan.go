package values

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has the operations that are special inside a scan. A known value has a lane for every step of all
// enclosing scans. Where it meets a traced value, it becomes a table that the program indexes with the steps.

// table holds an entry for each combination of the steps of some nested scans.
type table struct {
	numbers []float64
	levels  []int // of those scans, in order; the outermost scan has level 0
}

// tableOf returns x, which has an entry for each of the lanes l, without the scans along which it is constant. If
// wildcards is set, NaN equals any number.
func tableOf(l *Lanes, x []float64, wildcards bool) table {
	t, inner := table{numbers: x}, len(x)
	for level, scan := range l.nest() {
		inner /= scan.Steps()
		if merged := mergeRows(t.numbers, scan.Steps(), inner, wildcards); merged != nil {
			t.numbers = merged
		} else {
			t.levels = append(t.levels, level)
		}
	}
	return t
}

// mergeRows returns an array of shape [outer, rows, width] without its middle axis, or nil if it varies along that.
func mergeRows(x []float64, rows, width int, wildcards bool) []float64 {
	out := []float64{}
	for ; len(x) > 0; x = x[rows*width:] {
		out = append(out, x[:width]...)
		merged := out[len(out)-width:]
		for i := 1; i < rows; i++ {
			for k, y := range x[i*width : (i+1)*width] {
				switch {
				case math.Float64bits(y) == math.Float64bits(merged[k]), wildcards && y != y:
				case wildcards && merged[k] != merged[k]:
					merged[k] = y
				default:
					return nil
				}
			}
		}
	}
	return out
}

// lookUp returns the entry for the current steps from a table for the lanes l.
func (s *State) lookUp(l *Lanes, t table, d tensor.DType, shape ...int) tensor.Value {
	scans, steps := l.nest(), []int{}
	for _, level := range t.levels {
		steps = append(steps, scans[level].Steps())
	}
	var x tensor.Value
	if all := slices.Concat(steps, shape); len(steps) < 2 {
		x = s.constant(d, all, t.numbers)
	} else { // the outermost scan is most often vectorized, which wants its axis last
		rows := FromSlice(syntax.Of(syntax.Matrix), []int{all[0], len(t.numbers) / all[0]}, t.numbers)
		columns := Memoize(s.LoopMemo(), "transpose", func() []float64 { return s.Transpose(rows).Numbers }, rows)
		axes := []int{len(all) - 1}
		for k := range len(all) - 1 {
			axes = append(axes, k)
		}
		x = s.constant(d, append(slices.Clone(all[1:]), all[0]), columns).Transpose(axes...)
	}
	for _, level := range t.levels {
		x = tensor.In(scans[level].Step, x).At(scans[level].Step)
	}
	return x
}

// currentStep returns the current step's part of x, which has the shape and lanes of v.
func (s *State) currentStep(d tensor.DType, v *Value, x []float64) tensor.Value {
	if s.Placeholder.IsValid() {
		if d == tensor.Invalid {
			d = s.Float
		}
		return s.Placeholder.Convert(d).BroadcastTo(v.Shape...)
	}
	t := Memoize(s.LoopMemo(), "table", func() table {
		if v.Lanes.Active != nil && slices.ContainsFunc(x, math.IsNaN) { // only a table without NaN can be a column of data
			x = slices.Clone(x)
			for i, y := range x {
				if y != y && !v.Lanes.Active[i/v.Size()] {
					x[i] = 1
				}
			}
		}
		return tableOf(v.Lanes, x, false)
	}, x, v.Lanes, v.Lanes.Active)
	return s.lookUp(v.Lanes, t, d, v.Shape...)
}

// stepIndex addresses elements of a vector in the current step.
type stepIndex struct {
	count  int
	static []int        // the offsets, if they are the same in all active steps
	start  tensor.Value // otherwise the first of them, if they are consecutive
	each   tensor.Value // otherwise all of them
}

// stepIndex returns the cheapest index for a selection from size elements. For a read, None may become any offset.
func (s *State) stepIndex(p *Selection, size int, read bool) stepIndex {
	index := stepIndex{count: p.Count}
	if !p.PerLane {
		index.static = p.Offsets
		return index
	}
	t := Memoize(s.LoopMemo(), "index", func() offsetTable { return offsetsOf(s.Lanes, p, size, read) },
		s.Lanes, s.Lanes.Active, p, size, read)
	switch {
	case t.levels == nil:
		for _, y := range t.numbers {
			index.static = append(index.static, int(y))
		}
	case t.starts != nil:
		index.start = s.lookUp(s.Lanes, table{t.starts, t.levels}, tensor.I32)
	default:
		index.each = s.lookUp(s.Lanes, t.table, tensor.I32, p.Count)
	}
	return index
}

// offsetTable holds the offsets of a selection in each step.
type offsetTable struct {
	table
	starts []float64 // the first of each step's offsets, if there are several and they are consecutive
}

// offsetsOf returns the table for stepIndex. Where any offset would do, it takes one that keeps the table regular.
func offsetsOf(lanes *Lanes, p *Selection, size int, read bool) offsetTable {
	x := make([]float64, 0, len(p.Offsets))
	for l := range lanes.Len() {
		for _, at := range p.Lane(l) {
			if read && at == None || !lanes.IsActive(l) {
				x = append(x, math.NaN())
			} else {
				x = append(x, float64(at))
			}
		}
	}
	t := offsetTable{table: tableOf(lanes, x, true)}
	if p.Count > 1 {
		t.starts = runStarts(t.numbers, p.Count, size)
	}
	for i, y := range t.numbers {
		if y != y && t.starts != nil {
			t.numbers[i] = t.starts[i/p.Count] + float64(i%p.Count)
		} else if y != y {
			t.numbers[i] = 0
		}
	}
	return t
}

// runStarts returns the first offset of each row of count offsets, or nil unless all rows are consecutive and lie
// within size. NaN equals any offset.
func runStarts(offsets []float64, count, size int) (starts []float64) {
	for row := range slices.Chunk(offsets, count) {
		start := 0.0
		if k := slices.IndexFunc(row, func(y float64) bool { return y == y }); k >= 0 {
			start = row[k] - float64(k)
		}
		for k, y := range row {
			if y == y && y != start+float64(k) || start < 0 || int(start)+count > size {
				return nil
			}
		}
		starts = append(starts, start)
	}
	return starts
}

// read returns the addressed elements of a vector.
func (s *State) read(x tensor.Value, index stepIndex) tensor.Value {
	switch {
	case index.start.IsValid():
		return x.DynamicSlice([]any{index.start}, index.count)
	case s.selects(x, index):
		return tensor.Select(tensor.Iota(tensor.I32, 0, x.Size()).Eq(index.each), x, 0.0).Sum().Reshape(1)
	case index.each.IsValid():
		return x.Take(index.each, 0)
	}
	at := make([]int, index.count)
	for i, offset := range index.static {
		at[i] = max(offset, 0)
	}
	return s.takeRows(x, at)
}

// shortVector is the size up to which a vector is rebuilt, with selections or concatenation, instead of being updated
// in place. That lets the simplifier see which elements are new.
const shortVector = 8

// selects reports whether one element of x is better accessed with a mask than with its index. That holds in an inner
// scan, because the outer one is usually vectorized, which would turn the index into a gather.
func (s *State) selects(x tensor.Value, index stepIndex) bool {
	return index.each.IsValid() && index.count == 1 && x.Size() <= shortVector && s.Lanes.Parent != nil
}

// write returns the vector x with the addressed elements replaced by u.
func (s *State) write(x tensor.Value, index stepIndex, u tensor.Value) tensor.Value {
	size, at := x.Size(), index.static
	switch {
	case index.start.IsValid():
		return x.DynamicUpdate(u, index.start)
	case s.selects(x, index):
		return tensor.Select(tensor.Iota(tensor.I32, 0, size).Eq(index.each), u, x)
	case index.each.IsValid():
		return x.Scatter(0, index.each, u)
	case at[0] == None || !isRun(at):
		return x.Scatter(0, s.indices(at), u)
	case len(at) == size:
		return u
	case size > shortVector*max(shortVector, len(at)):
		return x.DynamicUpdate(u, at[0])
	}
	var parts []any
	if at[0] > 0 {
		parts = append(parts, x.Slice(0, 0, at[0]))
	}
	if parts = append(parts, u); at[0]+len(at) < size {
		parts = append(parts, x.Slice(0, at[0]+len(at), size))
	}
	return tensor.Concat(0, parts...)
}

// isRun reports whether offsets are consecutive.
func isRun(at []int) bool {
	for i, offset := range at {
		if offset != at[0]+i {
			return false
		}
	}
	return true
}

// takeStep is Take for a traced vector and a selection that differs between steps.
func (s *State) takeStep(x tensor.Value, p *Selection) tensor.Value {
	if s.Placeholder.IsValid() {
		return s.Placeholder.BroadcastTo(p.Count)
	}
	return s.read(x, s.stepIndex(p, x.Size(), true))
}

// PutStep is Put in a scan: it returns v with x assigned, or added, to a selection. If mask is not nil, v changes only
// where that is nonzero. Otherwise any element of v may change in the inactive steps.
func (s *State) PutStep(v *Value, p *Selection, x *Value, add bool, mask *Value) *Value {
	if v.Known() && x.Known() && mask == nil {
		return &Value{Type: v.Type, Shape: v.Shape, Lanes: s.Lanes, Numbers: Memoize(s.LoopMemo(), "put", func() []float64 {
			return s.Put(s.Broadcast(v, s.Lanes), s.FlatOffsets(s.Lanes, v.Size(), p), x, add).Numbers
		}, s.Lanes, v, p, x, add)}
	}
	if s.Placeholder.IsValid() {
		return s.Wrap(v.Type, v.Shape, s.Lanes, s.Placeholder)
	}
	traced := func(v *Value) tensor.Value { return tensor.In(s.Lanes.Step, s.Tensor(v)) }
	base, u := traced(v).Reshape(-1), traced(x).Reshape(-1).BroadcastTo(p.Count)
	index := s.stepIndex(p, v.Size(), false)
	repeats := add && p.Count > 1 && !index.start.IsValid() && (index.static == nil || !isRun(index.static))
	if repeats {
		if mask != nil {
			u = tensor.Select(traced(mask).Ne(0.0), u, 0.0)
		}
		if index.static != nil {
			index.each = s.indices(index.static)
		}
		return s.Wrap(v.Type, v.Shape, s.Lanes, base.ScatterAdd(0, index.each, u).Reshape(v.Shape...))
	}
	if add {
		u = s.read(base, index).Add(u)
	}
	if mask != nil {
		u = tensor.Select(traced(mask).Ne(0.0), u, s.read(base, index))
	}
	return s.Wrap(v.Type, v.Shape, s.Lanes, s.write(base, index, u).Reshape(v.Shape...))
}

// FlatOffsets returns the offsets of a selection within the elements of all the lanes home, which have size elements
// each. There are equally many for each current lane. The caller must not change them.
func (s *State) FlatOffsets(home *Lanes, size int, p *Selection) []int {
	if home == nil && p.PerLane {
		return p.Offsets
	}
	out := make([]int, 0, s.Lanes.Len()*p.Count)
	for l, h := range s.Lanes.IndicesIn(home) {
		for _, i := range p.Lane(l) {
			if i != None {
				i += h * size
			}
			out = append(out, i)
		}
	}
	return out
}

// AtStep calls f, an operation that can't have lanes, for the current step of a scan. Known arguments that differ
// between steps become traced. Outside a scan it just calls f.
func (s *State) AtStep(args []*Value, f func(s *State, args []*Value) *Value) *Value {
	if !s.Lanes.IsScan() {
		return f(s, args)
	}
	single, here := *s, make([]*Value, len(args))
	single.Lanes = nil
	for i, v := range args {
		here[i] = MapParts(v.Type, []*Value{s.InLanes(v)}, func(_ syntax.Type, a []*Value) *Value { return s.WithoutLanes(a[0]) })
	}
	out := f(&single, here)
	return MapParts(out.Type, []*Value{out}, func(_ syntax.Type, a []*Value) *Value { return s.Broadcast(a[0], s.Lanes) })
}

// WithoutLanes returns v in the current step of a scan.
func (s *State) WithoutLanes(v *Value) *Value {
	if v.Known() {
		active := v.Lanes.ActiveLanes()
		if !slices.ContainsFunc(active, func(l int) bool { return !sameBits(v.Lane(l), v.Lane(active[0])) }) {
			return FromSlice(v.Type, v.Shape, v.Lane(active[0]))
		}
	}
	return &Value{Type: v.Type, Shape: v.Shape, Traced: tensor.In(s.Trace, s.Tensor(v))}
}
