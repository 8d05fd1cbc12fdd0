package coreset

// This file adds the rows that alone inform some direction of the parameters, such as the twelve rows of a rare cell in an
// interaction. They can make a mode of their own.
//
// Let g be the gradient of a row's log likelihood, and F the sum of g·gᵀ over all rows. The row's leverage gᵀF⁻¹g is its
// share of the information in the direction that it informs most. It doesn't depend on how the model codes its columns, and
// little on the point of the gradients. F is estimated from the subsample, which overestimates the leverage of exactly
// those rows that it lacks (Cohen et al. 2015, "Uniform sampling for matrix approximation"). Random projections then give
// all leverages in one pass (Drineas et al. 2012, "Fast approximation of matrix coherence and statistical leverage").
//
// A row of the subsample that dominates a direction is left out of F. It would hide the other rows of its cell if their
// gradients are small, as those of outliers are under a robust likelihood.

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// With so many projections, a leverage is right to about a factor of 2. A resource bound.
	projections = 8
	// maxMeasured bounds the values of F, and the subsample grows by at most 1/maxGrowth. Resource bounds.
	maxMeasured, maxGrowth = 200, 8
	// A row is influential from minLeverage times the mean leverage on. Derived: a subsample has 50 rows or more for each value,
	// so if it has just one row of a rare cell, the others seem to have 50 times the mean.
	minLeverage = 10
	// A row of the subsample dominates a direction if it has the share maxShare of its information. Derived: that holds for one of
	// up to maxDominant rows of a cell, and they are left out one after another. With more, the subsample represents the cell.
	maxDominant = 4
	maxShare    = 1.0 / (maxDominant + 1)
	// ridge, on a unit diagonal, makes F positive definite. It is far above the rounding errors of its sums.
	ridge = 1e-9
	// unseenScale is the standard deviation of a value on which no row of the subsample depends.
	unseenScale = 1e20
)

// Likelihood is the log likelihood of a table's rows.
type Likelihood struct {
	Each   *tensor.Func // reduce.Cut.Each in f64, for rowprogram.BlockRows rows
	Shared [][]byte     // its shared data
	At     []float64    // the values at which it is differentiated
}

// AddInfluential adds the rows of a table that have a high leverage, each with the weight 1. all is false if some may be
// lacking: they are too many, or the leverage could not be measured for every value and row.
func (c *Coreset) AddInfluential(ctx context.Context, table shards.Table, l Likelihood, threads int) (all bool, err error) {
	slopes, err := grad.JVP(l.Each, rowprogram.ParamValues)
	if err != nil { // a custom derivative without a forward mode
		return false, nil
	}
	measured := measuredValues(l)
	if len(measured) == 0 {
		return false, nil
	}
	p := &leveragePass{At: l.At, Limit: max(1, len(c.Weights)/maxGrowth)}
	if p.Program, err = slopeProgram(l, slopes); err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, p.Program.Compiled.Close()) }()
	if p.Directions, err = c.directions(p.Program, l.At, measured); err != nil {
		return false, err
	}
	p.Least = minLeverage * float64(len(measured)) / float64(shards.Rows(table))

	var found influential
	o := pass.Options{Label: "finding influential rows", Threads: threads}
	if err := pass.Fold(ctx, table, o, p, func(_ int, more influential) error {
		found.merge(more, p.Limit)
		return nil
	}); err != nil {
		return false, err
	}
	found.trim(p.Limit)
	c.insert(found.Rows)
	return len(measured) == len(l.At) && !found.Unmeasured && found.Dropped < 1.0/minQuota, nil
}

// measuredValues returns the indices of at most maxMeasured values: the dense ones, and then the levels of the smallest
// factors. The rare levels of larger factors have their strata.
func measuredValues(l Likelihood) []int {
	if len(l.At) <= maxMeasured {
		return vec.Indices(len(l.At))
	}
	lookups, measured := rowprogram.FindLookups(l.Each, len(l.Shared))
	measured = measured[:min(len(measured), maxMeasured)]
	slices.SortStableFunc(lookups, func(a, b rowprogram.Lookup) int { return cmp.Compare(len(a.Levels.Bits), len(b.Levels.Bits)) })
	for _, lookup := range lookups {
		if len(measured)+len(lookup.Levels.Bits) > maxMeasured {
			break
		}
		for _, label := range lookup.Levels.Bits {
			if label > 0 && !slices.Contains(measured, int(label)-1) {
				measured = append(measured, int(label)-1)
			}
		}
	}
	return measured
}

// slopeProgram returns a program that also takes directions f[projections, P], and returns the derivative of each row along
// each, f[projections, height]. slopes is the forward derivative of l.Each.
func slopeProgram(l Likelihood, slopes *tensor.Func) (*rowprogram.Program, error) {
	n := len(l.Each.In)
	in := append(slices.Clone(l.Each.In), tensor.Param{Name: "directions", DType: tensor.F64, Shape: []int{projections, len(l.At)}})
	return rowprogram.New("slopes", in, l.Shared, func(args []tensor.Value) []tensor.Value {
		asTangent := func(direction tensor.Value) []tensor.Value { return []tensor.Value{direction} }
		return rowprogram.ScanDirections(slopes, slopes.Body.Results[1:], args[:n], args[n], asTangent)
	})
}

// directions returns the whitening of the coreset's F for some values, without the rows that dominate a direction.
func (c *Coreset) directions(program *rowprogram.Program, at []float64, measured []int) (directions []float64, err error) {
	s, err := program.Open(at, make([]float64, projections*len(at)))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	rows := &shards.Shard{Rows: len(c.Weights), Columns: c.Columns}
	weights := slices.Clone(c.Weights)
	gradients, err := measure(s, rows, measured, len(at))
	if err != nil {
		return nil, err
	}
	for round, dropped := 0, true; dropped && round <= maxDominant; round++ {
		directions = whitening(information(gradients, weights), measured, len(at))
		if dropped, err = dropDominant(s, rows, weights, directions); err != nil {
			return nil, err
		}
	}
	return directions, nil
}

// dropDominant gives the rows that dominate a direction the weight 0, and reports whether there were any. A row that stands
// for itself alone stays: its stratum is whole, so it hides no others.
func dropDominant(s *rowprogram.Session, rows *shards.Shard, weights, directions []float64) (dropped bool, _ error) {
	if err := s.PutLast(directions); err != nil {
		return false, err
	}
	err := s.RunBlocks(rows, func(block *shards.Shard) {
		for row, w := range weights[block.First:][:block.Rows] {
			if w > 1 && w*leverageOf(s.Results[0], row) > maxShare {
				weights[block.First+row] = 0
				dropped = true
			}
		}
	})
	return dropped, err
}

// leverageOf returns that of a block's row, given the result of slopeProgram for the directions of whitening.
func leverageOf(slopes []float64, row int) (leverage float64) {
	for j := range projections {
		leverage += vec.Square(slopes[j*rowprogram.BlockRows+row])
	}
	return leverage
}

// derivatives has those of the rows in one value, where they are not 0. Most are 0 for the level of a factor.
type derivatives struct {
	rows   []int32
	slopes []float64
}

// measure returns the derivatives of some rows in some of the values, without those whose square is not finite.
func measure(s *rowprogram.Session, rows *shards.Shard, measured []int, values int) (all []derivatives, _ error) {
	for some := range slices.Chunk(measured, projections) {
		units := make([]float64, projections*values)
		for j, value := range some {
			units[j*values+value] = 1
		}
		if err := s.PutLast(units); err != nil {
			return nil, err
		}
		found := make([]derivatives, len(some))
		if err := s.RunBlocks(rows, func(block *shards.Shard) {
			for j := range found {
				for row, slope := range s.Results[0][j*rowprogram.BlockRows:][:block.Rows] {
					if slope != 0 && numeric.IsFinite(slope*slope) {
						found[j].rows = append(found[j].rows, int32(block.First+row))
						found[j].slopes = append(found[j].slopes, slope)
					}
				}
			}
		}); err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// information returns F of some weighted rows. It is fastest if the dense values come first.
func information(gradients []derivatives, weights []float64) []float64 {
	n := len(gradients)
	f := make([]float64, n*n)
	weighted := make([]float64, len(weights))
	for i, first := range gradients {
		clear(weighted)
		for k, row := range first.rows {
			weighted[row] = first.slopes[k] * weights[row]
		}
		for j := i; j < n; j++ {
			sum := 0.0
			for k, row := range gradients[j].rows {
				sum += float64(weighted[row] * gradients[j].slopes[k])
			}
			f[i*n+j], f[j*n+i] = sum, sum
		}
	}
	return f
}

// whitening returns directions f[projections, values] whose outer products add up to the inverse of f: exactly if there are
// enough of them, and otherwise on average. It changes f.
func whitening(f []float64, measured []int, values int) []float64 {
	n := len(measured)
	scales := slices.Repeat([]float64{unseenScale}, n)
	for i := range n {
		if f[i*n+i] > 0 {
			scales[i] = 1 / math.Sqrt(f[i*n+i])
		}
	}
	for i := range n {
		for j := range n {
			f[i*n+j] = float64(f[i*n+j]*scales[i]) * scales[j]
		}
		f[i*n+i] = 1 + ridge
	}
	root := vec.RootOf(f, vec.Indices(n), n)
	random := vec.Random{Stream: rng.NewStream(0, 0, 1, rng.PurposeInit, 0)}
	directions := make([]float64, projections*values)
	for j := range projections {
		direction := make([]float64, n)
		for k, sign := range random.Signs(n) {
			if n > projections {
				vec.AddScaled(direction, sign/math.Sqrt(projections), root[k])
			} else if k == j {
				direction = root[k]
			}
		}
		for i, value := range measured {
			directions[j*values+value] = direction[i] * scales[i]
		}
	}
	return directions
}
