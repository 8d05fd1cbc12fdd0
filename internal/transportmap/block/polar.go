package block

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file gives a block map other coordinates for PyMC's LKJCholeskyCov. PyMC samples the entries of the Cholesky factor,
// with a log diagonal, so each row is a funnel if its standard deviation may be near 0. In polar coordinates a row is the
// log of that, and the inverse hyperbolic tangents of the canonical partial correlations (Lewandowski, Kurowicka and Joe
// 2009), as in Stan.

// polarRow is a range of the position, which ends with the row's diagonal element.
type polarRow struct{ from, to int }

// polarRows are all rows that have more than a diagonal element, in the order of the position.
type polarRows []polarRow

func findPolarRows(m *bundle.Manifest) (rows polarRows) {
	for _, s := range m.Sites {
		if !s.IsLatent() || s.Constraint != structure.PackedCholesky || len(s.Shape) == 0 {
			continue
		}
		packed := s.Shape[len(s.Shape)-1]
		for factor := s.Offset; packed > 0 && factor+packed <= s.Offset+s.UnconstrainedSize; factor += packed {
			for from, n := factor+1, 2; from+n <= factor+packed; from, n = from+n, n+1 {
				rows = append(rows, polarRow{from, from + n})
			}
		}
	}
	slices.SortFunc(rows, func(a, b polarRow) int { return a.from - b.from })
	return rows
}

// toModel traces the model's position for polar coordinates, and the log determinant.
func (rows polarRows) toModel(v tensor.Value) (position, logDet tensor.Value) {
	var parts []tensor.Value
	logDet, done := tensor.In(v, 0.0), 0
	for _, r := range rows {
		u, n := v.Slice(0, r.from, r.to-1), r.to-1-r.from
		logSech := u.Mul(-2.0).Softplus().Add(u).Neg().Add(math.Ln2)
		after := logSech.Cumsum(0).Add(v.At(r.to - 1)) // the log length of the rest of the row
		from := after.Sub(logSech)
		parts = append(parts, v.Slice(0, done, r.from), u.Tanh().Mul(from.Exp()), after.Slice(0, n-1, n))
		logDet, done = logDet.Add(from.Sum()), r.to
	}
	return transportmap.Join(append(parts, v.Slice(0, done, v.Size()))...), logDet
}

// fromModel is the inverse of toModel.
func (rows polarRows) fromModel(position []float64) []float64 {
	v := slices.Clone(position)
	for _, r := range rows {
		after := numeric.Exp(v[r.to-1])
		for i := r.to - 2; i >= r.from; i-- {
			from := math.Sqrt(vec.Square(v[i]) + vec.Square(after))
			v[i], after = math.Copysign(numeric.Log((math.Abs(v[i])+from)/after), v[i]), from
		}
		v[r.to-1] = numeric.Log(after)
	}
	return v
}

// polarStructure returns a structure that has only the polar coordinates of a run, if it has any.
func polarStructure(run *bundle.Reduced) (s *structure.Structure, err error) {
	s = &structure.Structure{}
	if rows := findPolarRows(&run.Manifest); len(rows) > 0 {
		s.Coordinates, err = marginal.TraceWith("polar coordinates", run.LogDensity.In[:1], nil, func(_ bundle.Env, args []tensor.Value) []tensor.Value {
			position, logDet := rows.toModel(args[0])
			return []tensor.Value{position, logDet}
		})
	}
	return s, err
}

// compose returns f as a function of polar coordinates. The position is its argument with the given index.
func (rows polarRows) compose(f *tensor.Func, argument int) (*tensor.Func, error) {
	if len(rows) == 0 {
		return f, nil
	}
	return tensor.Trace(f.Name, f.Float, f.In, func(args []tensor.Value) []tensor.Value {
		args = slices.Clone(args)
		args[argument], _ = rows.toModel(args[argument])
		return f.ApplyWith(nil, args...)
	})
}
