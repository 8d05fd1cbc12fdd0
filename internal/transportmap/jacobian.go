package transportmap

// This file measures what maps must have in common before chains can jump between them: the constant of the log determinant,
// and the order of the coordinates. Both come from the Jacobian at one point, so they hold for any kind of map.

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MaxJoinedDimension bounds the parameters of maps that are joined. A resource bound: the Jacobian then has 200 MB.
const MaxJoinedDimension = 5000

// probeScale multiplies the unit vectors that are pulled back. The gradient of the log determinant, which the pullback adds,
// then vanishes in the rounding.
const probeScale = 0x1p200

var errSingular = errors.New("the Jacobian of a map is singular")

// alignment is what a map's Jacobian says.
type alignment struct {
	logDetOffset float64 // the log determinant, less the forward program's
	elements     []int32 // for each coordinate, the element of the position that it moves most; a permutation
}

// align measures the alignment at a point q.
func (m *Map) align(run *bundle.Reduced, q []float64) (_ alignment, err error) {
	columns := slices.Concat(run.Columns, m.columns)
	f, err := marginal.TraceWith("jacobian", m.pullback.In[:2], columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		mapped := env.Apply(m.forward, args[0])
		return []tensor.Value{env.Apply(m.pullback, slices.Concat(args, mapped[2:])...)[0], mapped[1]}
	})
	if err != nil {
		return alignment{}, err
	}
	program, err := compiled.Open(engines.Host(), f, columns)
	if err != nil {
		return alignment{}, err
	}
	defer func() { err = errors.Join(err, program.Close()) }()

	var atZero []float64
	var claimed float64
	rows := make([][]float64, len(q))
	for i := -1; i < len(q); i++ {
		probe := make([]float64, len(q))
		if i >= 0 {
			probe[i] = probeScale
		}
		out, err := program.Call(vec.Vector(q), vec.Vector(probe))
		if err != nil {
			return alignment{}, err
		}
		if i < 0 {
			atZero, claimed = out[0].Float64s(), out[1].Float64s()[0]
		} else {
			rows[i] = vec.Scale(vec.Plus(out[0].Float64s(), -1, atZero), 1/probeScale)
		}
	}
	logDet, pivots := eliminate(rows)
	if !numeric.IsFinite(logDet - claimed) {
		return alignment{}, errSingular
	}
	return alignment{logDetOffset: logDet - claimed, elements: pivots}, nil
}

// eliminate returns the log of a matrix's absolute determinant and the pivot row of each column, by Gaussian elimination with
// scaled partial pivoting. It overwrites the matrix. The last columns are those of local parameters, which move few elements,
// so it begins there and skips zeros.
func eliminate(rows [][]float64) (logDet float64, pivots []int32) {
	for _, row := range rows {
		norm := vec.Norm(row)
		vec.Scale(row, 1/norm)
		logDet += numeric.Log(norm)
	}
	pivots = make([]int32, len(rows))
	open := vec.Indices(len(rows))
	for column := len(rows) - 1; column >= 0; column-- {
		best := 0
		for at, i := range open {
			if math.Abs(rows[i][column]) > math.Abs(rows[open[best]][column]) {
				best = at
			}
		}
		pivot := rows[open[best]]
		pivots[column] = int32(open[best])
		open = slices.Delete(open, best, best+1)
		logDet += numeric.Log(math.Abs(pivot[column]))
		for _, i := range open {
			if entry := rows[i][column]; entry != 0 {
				vec.AddScaled(rows[i][:column], -entry/pivot[column], pivot[:column])
			}
		}
	}
	return logDet, pivots
}
