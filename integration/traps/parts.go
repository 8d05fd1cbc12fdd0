package main

import (
	"math"
	"math/rand/v2"
	"slices"
	_ "unsafe" // for go:linkname

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file adds an independent part to a model in any language. Each part is healthy, and has the same data in every run.

// bindColumns returns a model's function, given its columns. Package model does not export it, since nothing in drey
// joins models of different languages. TestPartsLeavePosteriorAlone fails if its signature changes.
//
//go:linkname bindColumns github.com/drey-sampler/drey/pkg/model.(*Model).bind
func bindColumns(m *model.Model, columns []tensor.Value) model.Program

// joined returns the product of two models. The data of the second become constants.
func joined(first, second *model.Model) *model.Model {
	return first.With(func(program model.Program) model.Program {
		return func(c *model.Context) {
			program(c)
			constants := generate(len(second.Columns), func(i int) tensor.Value { return tensor.Lift(second.Columns[i].Array()) })
			bindColumns(second, constants)(c)
		}
	})
}

// part is a model in Go with its data.
type part struct {
	function model.Function
	data     model.Data
}

func partRandomness() *rand.Rand { return rand.New(rand.NewPCG(1, 2)) }

// withPart returns a function that binds a problem together with a part.
func withPart(newPart func() part) func(problem) (modeldata.Model, error) {
	return func(p problem) (modeldata.Model, error) {
		m, err := p.bind(model.F64)
		if err != nil {
			return m, err
		}
		other, err := newPart().inMemory()
		if err != nil {
			return m, err
		}
		return modeldata.Model{Model: joined(m.Model, other.Model)}, nil
	}
}

func parametersPart() part {
	return part{function: model.FunctionOf(func(c *model.Context, _ struct{}) {
		c.Plate("part_index", 200).Sample("part_z", dist.Normal(0, 1))
	})}
}

// partColumns are the data of a regression.
type partColumns struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

// slopesPart is y ~ 0 + (1 + a + b | group), with 40 groups of 8 rows.
func slopesPart() part {
	type columns struct {
		A     tensor.Value `drey:"a"`
		B     tensor.Value `drey:"b"`
		Y     tensor.Value `drey:"y"`
		Group model.Groups `drey:"part_group"`
	}
	r, group := partRandomness(), blocks(40, 8)
	a, b, u := normals(r, len(group), 1), normals(r, len(group), 1), normals(r, 3*40, 1)
	y := generate(len(group), func(i int) float64 {
		own := u[3*(group[i]-1):]
		return own[0] + (0.4*own[0]+own[1])*a[i] + own[2]*b[i] + 0.5*r.NormFloat64()
	})
	return part{model.FunctionOf(func(c *model.Context, d columns) {
		mean := c.Vary(d.Group, dist.HalfNormal(3), model.Level(), model.Slope("a", d.A), model.Slope("b", d.B))
		sigma := c.Sample("part_sigma", dist.HalfNormal(3))
		c.Plate("part_row", d.Y.Dim(0)).Observe("part_y", dist.Normal(mean, sigma), d.Y)
	}), model.Data{"a": a, "b": b, "y": y, "part_group": levels(group)}}
}

// smoothPart is a penalised spline through 100 rows, which identify its weights well enough to leave no funnel.
func smoothPart() part {
	r := partRandomness()
	x := generate(100, func(i int) float64 { return float64(i) / 99 })
	y := generate(len(x), func(i int) float64 { return math.Cos(4*math.Pi*x[i]) + 0.2*r.NormFloat64() })
	return part{model.FunctionOf(func(c *model.Context, d partColumns) {
		scale := c.Sample("part_scale", dist.HalfNormal(20))
		sigma := c.Sample("part_sigma", dist.HalfNormal(3))
		weights := c.Plate("part_basis", 10).Sample("part_weights", dist.Normal(0, scale))
		mean := regress.Smooth(d.X, 0, 1, 12).Dot(weights)
		c.Plate("part_row", d.Y.Dim(0)).Observe("part_y", dist.Normal(mean, sigma), d.Y)
	}), model.Data{"x": x, "y": y}}
}

// rowsPart is a robust regression with hyperbolic errors. It has no sufficient statistics, so each gradient reads every
// row, but needs neither exp nor log.
func rowsPart(rows int) part {
	r := partRandomness()
	x := normals(r, rows, 1)
	y := generate(rows, func(i int) float64 { return 0.3*x[i] + 1.5*r.NormFloat64() })
	return part{model.FunctionOf(func(c *model.Context, d partColumns) {
		slope := c.Sample("part_slope", dist.Normal(0, 1))
		c.Plate("part_row", d.Y.Dim(0)).Factor("part_y", d.Y.Sub(slope.Mul(d.X)).Square().Add(1).Sqrt().Neg())
	}), model.Data{"x": x, "y": y}}
}

// The plan treats streamed rows alike however few they are. These just exceed their coreset, which passes must then correct.
const manyRows, streamedRows = 100_000, 2400

func withManyRows(p problem) (modeldata.Model, error) { return withRows(p, manyRows, part.inMemory) }

func withStreamedRows(p problem) (modeldata.Model, error) {
	return withRows(p, streamedRows, part.streamed)
}

// withRows binds a problem together with a table, whose columns are then the model's only ones, as streaming requires.
// A problem with a large table of its own needs no other.
func withRows(p problem, rows int, bind func(part) (modeldata.Model, error)) (modeldata.Model, error) {
	if p.table != nil {
		return bind(*p.table)
	}
	own, err := p.bind(model.F64)
	if err != nil {
		return own, err
	}
	m, err := bind(rowsPart(rows))
	if err != nil {
		return m, err
	}
	m.Model = joined(m.Model, own.Model)
	m.Language, m.NonCentred = own.Language, own.NonCentred // the warning about funnels needs them
	return m, nil
}

func (p part) inMemory() (modeldata.Model, error) {
	m, err := p.function.New(model.F64, "model", p.data)
	return modeldata.Model{Model: m}, err
}

// streamed binds the part as drey run does if its data exceed --memory.
func (p part) streamed() (modeldata.Model, error) {
	m, err := p.function.NewOfParts(model.F64, "model", halves(p.data))
	if err != nil {
		return modeldata.Model{}, err
	}
	const memory = 1 << 20
	return modeldata.OutOfCore(m, halves(p.data), memory, plan.Document{Text: []byte("{}"), Source: "rows"})
}

// halves is model.Parts for columns of numbers with an even length, one of which is y.
type halves model.Data

func (h halves) Rows() []int {
	half := len(h["y"].([]float64)) / 2
	return []int{half, half}
}

func (h halves) Part(i int, names []string) (model.Data, error) {
	out, half := model.Data{}, h.Rows()[0]
	for name, column := range h {
		if names == nil || slices.Contains(names, name) {
			out[name] = slices.Clone(column.([]float64)[i*half : (i+1)*half])
		}
	}
	return out, nil
}
