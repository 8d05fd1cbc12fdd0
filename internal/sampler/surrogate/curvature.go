package surrogate

// This file is the pass that computes the rows' log likelihood, its gradient and its sparse Hessian. The column of a dense
// value is one Hessian-vector product. For the levels, each row is differentiated twice with respect to the few that it
// looks up, and these small matrices are assembled as in the finite element method. So the number of levels adds no work.

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func init() { pass.Register(&curvaturePass{}) }

// quadratic is a function's value and derivatives at a point. It may lack the higher ones.
type quadratic struct {
	Value    float64
	Gradient []float64
	Hessian  matrix
}

// plus returns q + factor·other. The Hessians must be sorted.
func (q quadratic) plus(factor float64, other quadratic) quadratic {
	if other.Gradient != nil {
		q.Gradient = vec.Plus(q.Gradient, factor, other.Gradient)
	}
	q.Value += float64(factor * other.Value)
	q.Hessian = q.Hessian.plus(factor, other.Hessian)
	return q
}

// curvaturePass is a pass.Mapper.
type curvaturePass struct {
	// Program returns the sum, its gradient f[P] and the Hessian's dense columns f[len(Dense), P]. For each lookup it then
	// returns Lookup.Levels of each row, [height, slots], and then for each lookup the derivatives with respect to any slot
	// and to its own, f[all slots, height, slots].
	Program *rowprogram.Program
	Dense   []int
	Slots   []int // of each lookup
	At      []float64
}

// newCurvaturePass differentiates reduce.Cut.Each.
func newCurvaturePass(each *tensor.Func, shared [][]byte) (*curvaturePass, error) {
	lookups, dense := rowprogram.FindLookups(each, len(shared))
	if len(dense) > MaxValues {
		return nil, errTooDense
	}
	p := &curvaturePass{Dense: dense}
	var shifts []int
	for i, l := range lookups {
		p.Slots = append(p.Slots, l.Slots)
		shifts = append(shifts, len(each.In)+i)
	}
	sum, err := shiftedSum(each, lookups)
	if err != nil {
		return nil, err
	}
	gradient, byValues, err := differentiateTwice(sum, rowprogram.ParamValues)
	if err != nil {
		return nil, err
	}
	var byShifts *tensor.Func
	if len(lookups) > 0 {
		if _, byShifts, err = differentiateTwice(sum, shifts...); err != nil {
			return nil, err
		}
	}
	p.Program, err = rowprogram.New("curvature", each.In, shared, func(args []tensor.Value) []tensor.Value {
		args = slices.Clip(args)
		for _, shift := range sum.In[len(each.In):] {
			args = append(args, tensor.In(args[0], tensor.Zeros(shift.DType, shift.Shape...)))
		}
		first := gradient.ApplyWith(nil, args...)
		columns := first[0] // ignored without dense values
		if len(dense) > 0 {
			columns = hessianColumns(byValues, args, coloursOf(args[rowprogram.ParamValues].Size(), dense), len(dense))
		}
		out := append([]tensor.Value{first[0], first[len(first)-1], columns}, first[1:len(first)-1]...)
		if byShifts != nil {
			out = append(out, rowHessians(byShifts, args, lookups)...)
		}
		return out
	})
	return p, err
}

// differentiateTwice returns f with its gradients, and the forward derivative of that.
func differentiateTwice(f *tensor.Func, wrt ...int) (gradient, jvp *tensor.Func, err error) {
	if gradient, err = grad.ValueAndGrad(f, wrt...); err != nil {
		return nil, nil, err
	}
	if jvp, err = grad.HessianProduct(f, wrt...); err != nil {
		return nil, nil, err
	}
	return gradient, simplify.Run(jvp), nil
}

// shiftedSum returns the sum of each's rows, followed by the levels of each lookup. It has one more parameter
// f[height, slots] for each lookup, which is added to its result.
func shiftedSum(each *tensor.Func, lookups []rowprogram.Lookup) (*tensor.Func, error) {
	in, height := slices.Clone(each.In), each.Out[0].Shape[0]
	for i, l := range lookups {
		in = append(in, tensor.Param{Name: fmt.Sprint("shift:", i), DType: l.Node.DType, Shape: []int{height, l.Slots}, Finite: true})
	}
	return tensor.Trace("rows", each.Float, in, func(args []tensor.Value) []tensor.Value {
		out := make([]tensor.Value, 1+len(lookups))
		rows := each.ApplyWith(func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			i := slices.IndexFunc(lookups, func(l rowprogram.Lookup) bool { return l.Node == n })
			if i < 0 {
				return nil, false
			}
			out[1+i] = tensor.Emit(n.Op, n.Attr, tensor.In(in[1], tensor.Lift(lookups[i].Levels)), in[1])
			return []tensor.Value{tensor.Emit(n.Op, n.Attr, in...).Add(args[len(each.In)+i].Reshape(n.Shape...))}, true
		}, args[:len(each.In)]...)[0]
		out[0] = tensor.Select(tensor.Iota(tensor.I32, 0, height).Lt(args[rowprogram.ParamRows]), rows, 0.0).Sum()
		return out
	})
}

// rowHessians returns the last results of curvaturePass.Program. Rows are independent, so one tangent shifts a slot in all
// of them at once.
func rowHessians(jvp *tensor.Func, args []tensor.Value, lookups []rowprogram.Lookup) []tensor.Value {
	slots := 0
	for _, l := range lookups {
		slots += l.Slots
	}
	results := jvp.Body.Results[len(jvp.Out)-len(lookups):]
	return rowprogram.ScanDirections(jvp, results, args, tensor.Eye(slots), func(unit tensor.Value) (tangents []tensor.Value) {
		first := 0
		for _, shift := range args[len(args)-len(lookups):] {
			own := unit.Slice(0, first, first+shift.Dim(1))
			tangents = append(tangents, own.Convert(shift.DType()).BroadcastTo(shift.Shape()...))
			first += shift.Dim(1)
		}
		return tangents
	})
}

// Open implements pass.Mapper. The Hessians are not sorted.
func (p *curvaturePass) Open() (func(*shards.Shard) (quadratic, error), func() error, error) {
	s, err := p.Program.Open(p.At)
	if err != nil {
		return nil, nil, err
	}
	hessian := newAssembler(len(p.At))
	return func(x *shards.Shard) (quadratic, error) {
		sum := quadratic{Gradient: make([]float64, len(p.At))}
		columns := make([]float64, len(s.Results[2]))
		diagonal := make([]float64, 1+len(p.At)) // indexed as in Lookup.Levels
		err := s.RunBlocks(x, func(block *shards.Shard) {
			sum.Value += s.Results[0][0]
			vec.AddScaled(sum.Gradient, 1, s.Results[1])
			vec.AddScaled(columns, 1, s.Results[2])
			p.assemble(hessian, diagonal, block.Rows, s.Results[3:])
		})
		hessian.addColumns(p.Dense, columns)
		for i, second := range diagonal[1:] {
			hessian.add(i, i, second)
		}
		sum.Hessian = hessian.take()
		return sum, err
	}, s.Close, nil
}

// assemble adds the second derivatives with respect to the levels, given the program's results for the lookups.
func (p *curvaturePass) assemble(hessian *assembler, diagonal []float64, rows int, results [][]float64) {
	type slot struct {
		levels, derivatives []float64
		stride, size        int
	}
	var slots []slot
	for l, width := range p.Slots {
		for k := range width {
			slots = append(slots, slot{levels: results[l][k:], derivatives: results[len(p.Slots)+l][k:], stride: width, size: len(results[l])})
		}
	}
	for k, a := range slots {
		for row := range rows {
			diagonal[int(a.levels[row*a.stride])] += a.derivatives[k*a.size+row*a.stride]
		}
		for _, b := range slots[:k] {
			for row := range rows {
				i, j := int(a.levels[row*a.stride]), int(b.levels[row*b.stride])
				x := b.derivatives[k*b.size+row*b.stride]
				if i == j { // two slots have the same level
					diagonal[i] += x + x
				} else if i > 0 && j > 0 {
					hessian.add(i-1, j-1, x)
				}
			}
		}
	}
}

// hessianColumns returns the products of a Hessian with the indicator vectors of the colours 0 to count − 1, f[count, P].
// jvp is the derivative of a program with the arguments args, of which the last result is a gradient.
func hessianColumns(jvp *tensor.Func, args []tensor.Value, colours []int, count int) tensor.Value {
	last := jvp.Body.Results[len(jvp.Out)-1:]
	return rowprogram.ScanDirections(jvp, last, args, tensor.Iota(tensor.I32, 0, count), func(colour tensor.Value) []tensor.Value {
		return []tensor.Value{colour.Eq(tensor.Lift(vec.Integers(colours))).Convert(args[rowprogram.ParamValues].DType())}
	})[0]
}

// coloursOf gives each of the listed values among n its index in the list, and all others the length of the list.
func coloursOf(n int, listed []int) []int {
	out := slices.Repeat([]int{len(listed)}, n)
	for k, i := range listed {
		out[i] = k
	}
	return out
}
