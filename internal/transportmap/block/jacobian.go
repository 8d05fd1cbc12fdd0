package block

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file measures how the effects of a cut depend on x: e = offset(θ) + S(θ)·x. S is sparse, and its entries are multiples
// of a few factors, such as the elements of one Cholesky factor for all groups. A few evaluations of the effects, the
// probes, give all factors.

// entry is a nonzero element of S, which is scale times a factor.
type entry struct {
	row, factor int32
	scale       float64
}

// jacobian is the pattern of S.
type jacobian struct {
	columns [][]entry   // for each element of the position; empty for θ
	probes  [][]float64 // values of x
	// Factor 0 is 1. Factor i is the effect factorRow[i] of the probe factorProbe[i], less its offset.
	factorRow, factorProbe []int32
	hasOffset, shifts      []bool // for each effect, whether it has an offset, and whether that depends on θ
}

// sameFactor is the tolerance within which two entries change by the same ratio, and so share a factor. A wrong match would
// cost speed, not exactness.
const sameFactor = 1e-9

// measureJacobian finds the pattern from the effects at two values of θ.
func (b *cutModel) measureJacobian(at, other []float64) (*jacobian, error) {
	type measured struct {
		column, index int
		ratio         float64
	}
	j := &jacobian{columns: make([][]entry, len(at)), factorRow: []int32{0}, factorProbe: []int32{0}}
	source := make([]float64, len(at))
	offsets, otherOffsets := b.effects(at, source), b.effects(other, source)
	for i, o := range offsets {
		j.hasOffset, j.shifts = append(j.hasOffset, o != 0), append(j.shifts, o != otherOffsets[i])
	}
	colours, err := b.colourColumns(at, offsets)
	if err != nil {
		return nil, err
	}
	var varying []measured
	for i, effects := range marginal.Parallel(b, colours.count, func(b *cutModel, i int) [2][]float64 {
		source := b.sourceOf(i, colours.count, func(int) float64 { return 1 })
		return [2][]float64{b.effects(at, source), b.effects(other, source)}
	}) {
		first, second := effects[0], effects[1]
		for _, e := range b.cut.Effects {
			site := b.cut.Sites[e.Site]
			for row := e.From; row < e.To && i < site.Size; row++ {
				if value := first[row] - offsets[row]; value != 0 && numeric.IsFinite(value) {
					column := site.Offset + colours.element(i, row)
					if ratio := (second[row] - otherOffsets[row]) / value; math.Abs(ratio-1) > sameFactor {
						varying = append(varying, measured{column, len(j.columns[column]), ratio})
					}
					j.columns[column] = append(j.columns[column], entry{int32(row), 0, value})
				}
			}
		}
	}
	slices.SortStableFunc(varying, func(a, b measured) int { return cmp.Compare(a.ratio, b.ratio) })
	for i, m := range varying {
		if i == 0 || m.ratio-varying[i-1].ratio > sameFactor*math.Abs(m.ratio) {
			j.factorRow, j.factorProbe = append(j.factorRow, -1), append(j.factorProbe, 0)
		}
		j.columns[m.column][m.index].factor = int32(len(j.factorRow) - 1)
	}
	j.chooseProbes(len(offsets))
	return j, nil
}

// chooseProbes covers the factors greedily by columns without a common row, and makes the scales relative to the factors.
func (j *jacobian) chooseProbes(effects int) {
	unit := slices.Repeat([]float64{1}, len(j.factorRow))
	unknown := func(e entry) bool { return j.factorRow[e.factor] < 0 }
	for slices.Contains(j.factorRow, -1) {
		probe, touched := make([]float64, len(j.columns)), make([]bool, effects)
		for i, column := range j.columns {
			if !slices.ContainsFunc(column, unknown) || slices.ContainsFunc(column, func(e entry) bool { return touched[e.row] }) {
				continue
			}
			probe[i] = 1
			for _, e := range column {
				if touched[e.row] = true; unknown(e) {
					j.factorRow[e.factor], j.factorProbe[e.factor], unit[e.factor] = e.row, int32(len(j.probes)), e.scale
				}
			}
		}
		j.probes = append(j.probes, probe)
	}
	for _, column := range j.columns {
		for i, e := range column {
			column[i].scale /= unit[e.factor]
		}
	}
}

// factorsAt returns the factors of S and the offsets of the effects at a position's θ.
func (b *cutModel) factorsAt(position []float64) (factors, offsets []float64) {
	factors, offsets = slices.Repeat([]float64{1}, len(b.factorRow)), b.effects(position, make([]float64, len(position)))
	for p, probe := range b.probes {
		effects := b.effects(position, probe)
		for i := 1; i < len(factors); i++ {
			if row := b.factorRow[i]; int(b.factorProbe[i]) == p {
				factors[i] = effects[row] - offsets[row]
			}
		}
	}
	return factors, offsets
}
