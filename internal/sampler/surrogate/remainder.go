package surrogate

// This file is the pass that measures each row's remainder, its log likelihood minus its expansion, at a few probes.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func init() { pass.Register(&remainderPass{}) }

// Some probes rank the rows, and others estimate the remainder of those that rank low. The same probes would
// underestimate it. Each costs about one gradient.
const rankingProbes, testProbes = 6, 10

// A row's grade is the binary exponent of its remainder, offset so that 2⁻⁴⁰ and less have grade 0, and 2⁸ and more
// have the last one before separatedGrade.
const (
	gradeOffset    = 40
	separatedGrade = 49
	numGrades      = separatedGrade + 1
)

// remainders summarises some rows at the test probes.
type remainders struct {
	Rows    int
	Squares float64 // summed over the rows and the probes
	Sums    [testProbes]float64
}

func (r *remainders) add(other *remainders) {
	r.Rows += other.Rows
	r.Squares += other.Squares
	for k, x := range other.Sums {
		r.Sums[k] += x
	}
}

// graded is the result of a remainderPass.
type graded struct {
	Grades [numGrades]remainders
	Rows   []int    // the collected rows, by their index in the table
	Data   [][]byte // and by column
}

// remainderPass is a pass.Mapper.
type remainderPass struct {
	// Program also takes Probes and Ray. It returns each row's score f[height], which is infinite for a separated row, and
	// its remainders f[testProbes, height].
	Program *rowprogram.Program
	Centre  []float64
	Probes  []float64 // [rankingProbes + testProbes, P], relative to Centre
	Ray     []float64 // a long step in the direction in which only the penalty stops the ascent
	Collect int       // the lowest grade of the rows to return
}

// remainderAlong returns a program with the parameters of each and a step. It returns each row's remainder after that
// step, and whether the row is separated: its likelihood has risen, where its expansion has long since turned down.
func remainderAlong(each *tensor.Func) (*tensor.Func, error) {
	slopes, err := grad.JVP(each, rowprogram.ParamValues)
	if err != nil {
		return nil, err
	}
	curves, err := grad.JVP(slopes, rowprogram.ParamValues)
	if err != nil {
		return nil, err
	}
	f, err := tensor.Trace("remainder", each.Float, slopes.In, func(args []tensor.Value) []tensor.Value {
		step, moved := args[len(each.In)], slices.Clone(args[:len(each.In)])
		moved[rowprogram.ParamValues] = moved[rowprogram.ParamValues].Add(step)
		at := curves.ApplyWith(nil, append(slices.Clip(args), step)...)
		gain, first, second := each.ApplyWith(nil, moved...)[0].Sub(at[0]), at[1], at[3].Mul(0.5)
		remainder := gain.Sub(first).Sub(second)
		separated := gain.Gt(0.0).And(first.Gt(0.0)).And(second.Lt(first.Mul(-2.0)))
		// A probe outside the support says nothing about the posterior.
		return []tensor.Value{tensor.Select(remainder.IsFinite(), remainder, 0.0), separated}
	})
	if err != nil {
		return nil, err
	}
	return simplify.Run(f), nil
}

// remainderProgram returns remainderPass.Program.
func remainderProgram(each *tensor.Func, shared [][]byte) (*rowprogram.Program, error) {
	along, err := remainderAlong(each)
	if err != nil {
		return nil, err
	}
	const probes = rankingProbes + testProbes
	values, n := each.In[rowprogram.ParamValues], len(each.In)
	in := append(slices.Clone(each.In),
		tensor.Param{Name: "probes", DType: values.DType, Shape: []int{probes, values.Shape[0]}},
		tensor.Param{Name: "ray", DType: values.DType, Shape: values.Shape})
	return rowprogram.New("remainders", in, shared, func(args []tensor.Value) []tensor.Value {
		asStep := func(probe tensor.Value) []tensor.Value { return []tensor.Value{probe} }
		all := rowprogram.ScanDirections(along, along.Body.Results[:1], args[:n], args[n], asStep)[0]
		separated := along.ApplyWith(nil, append(args[:n:n], args[n+1])...)[1]
		score := all.Slice(0, 0, rankingProbes).Abs().Sum(0).Div(float64(rankingProbes))
		return []tensor.Value{tensor.Select(separated, math.Inf(1), score), all.Slice(0, rankingProbes, probes)}
	})
}

func gradeOf(score float64) int {
	if math.IsInf(score, 1) {
		return separatedGrade
	}
	exponent := int(math.Float64bits(score)>>52) - 1023
	return min(max(0, exponent+gradeOffset), separatedGrade-1)
}

// Open implements pass.Mapper.
func (p *remainderPass) Open() (func(*shards.Shard) (graded, error), func() error, error) {
	s, err := p.Program.Open(p.Centre, p.Probes, p.Ray)
	if err != nil {
		return nil, nil, err
	}
	return func(x *shards.Shard) (graded, error) {
		out := graded{Data: make([][]byte, len(x.Columns))}
		err := s.RunBlocks(x, func(block *shards.Shard) { p.grade(&out, block, s.Results[0], s.Results[1]) })
		return out, err
	}, s.Close, nil
}

// grade adds some rows to out, given the program's results.
func (p *remainderPass) grade(out *graded, x *shards.Shard, scores, tests []float64) {
	grades := make([]uint8, x.Rows)
	for row, score := range scores[:x.Rows] {
		grade := gradeOf(score)
		grades[row] = uint8(grade)
		out.Grades[grade].Rows++
		if grade < p.Collect {
			continue
		}
		out.Rows = append(out.Rows, x.First+row)
		for i, c := range x.Columns {
			size := len(c.Bytes) / x.Rows
			out.Data[i] = append(out.Data[i], c.Bytes[row*size:][:size]...)
		}
	}
	for k := range testProbes {
		for row, r := range tests[k*len(scores):][:x.Rows] {
			g := &out.Grades[grades[row]]
			g.Squares += float64(r * r)
			g.Sums[k] += r
		}
	}
}
