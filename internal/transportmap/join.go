package transportmap

// This file joins the maps Tₖ of several modes. A chain's position is q followed by the mode k, and its density is
//
//	π(Tₖ(q)) · |det Tₖ′(q)| · wₖ(Tₖ(q)),
//
// where the weights wₖ of package partition sum to 1. A change of variables in each term shows that Tₖ(q) then has the
// distribution π, and no map needs an inverse. If each map is exact for its π·wₖ, then k and q are independent, and a chain
// can change k with q kept. docs/adr/0114-modes.md has the alternatives.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/partition"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stepRatiosColumn, f[modes], has the step size of each mode over that of the first. Package chain jumps if a run has it.
const stepRatiosColumn = "step_ratios"

// A Part is the map of one mode, fitted to the posterior times the mode's weight.
type Part struct {
	*Result
	Mode store.SampledMode
}

// Modes describes those of a joined map. It is nil for the map of one mode.
func (m *Map) Modes() []store.SampledMode { return m.modes }

// alignedMap is a part's map in the coordinates of the first part.
type alignedMap struct {
	*Map
	prefix       string // of its columns in the joined map
	logDetOffset float64
	own, common  []int32 // the common index of each of its own coordinates, and the inverse
}

// JoinModes returns the map of all modes of a run. Its chains start in the modes in turn.
func JoinModes(run *bundle.Reduced, parts []Part, weights *partition.Partition) (*Map, error) {
	aligned, err := alignParts(run, parts)
	if err != nil {
		return nil, err
	}
	var columns []dataset.Column
	var ratios []float64
	var modes []store.SampledMode
	for k, part := range parts {
		columns = append(columns, aligned[k].renamedColumns()...)
		ratios = append(ratios, part.StepSize/parts[0].StepSize)
		modes = append(modes, part.Mode)
	}
	columns = append(columns,
		dataset.ColumnOf(ColumnPrefix+stepRatiosColumn, vec.Vector(ratios)),
		dataset.ColumnOf(ColumnPrefix+StartsColumn, vec.Matrix(startsInTurn(aligned))))

	dim := run.Manifest.Dimension
	forward := func(env bundle.Env, args []tensor.Value) []tensor.Value {
		q, mode := args[0].Slice(0, 0, dim), args[0].At(dim).Convert(tensor.I32)
		mapped := switchOn(mode, aligned, func(m alignedMap) []tensor.Value { return m.traceForward(env, q) })
		logWeight, gradient := weights.LogWeight(mode, mapped[0])
		return []tensor.Value{mapped[0], mapped[1].Add(logWeight), gradient}
	}
	pullback := func(env bundle.Env, args []tensor.Value) []tensor.Value {
		q, mode := args[0].Slice(0, 0, dim), args[0].At(dim).Convert(tensor.I32)
		gradient := args[1].Add(args[2])
		pulled := switchOn(mode, aligned, func(m alignedMap) []tensor.Value { return m.tracePullback(env, q, gradient) })
		return []tensor.Value{pulled[0].Pad(0.0, []int{0}, []int{1})}
	}
	position := run.LogDensity.In[0]
	position.Shape = []int{dim + 1}
	joined, err := trace(run, position, columns, forward, pullback)
	if err != nil {
		return nil, err
	}
	joined.modes = modes
	return joined, nil
}

// alignParts pairs the coordinates that move the same element. The errors of the maps in the local parameters then largely
// cancel in a jump.
func alignParts(run *bundle.Reduced, parts []Part) (aligned []alignedMap, _ error) {
	var coordinateOf []int32 // of each element, in the first map
	for k, part := range parts {
		a, err := part.Map.align(run, part.Map.starts()[0])
		if err != nil {
			return nil, err
		}
		if k == 0 {
			coordinateOf = inverse(a.elements)
		}
		own := vec.Permuted(coordinateOf, a.elements)
		aligned = append(aligned, alignedMap{
			Map:          part.Map,
			prefix:       fmt.Sprintf("%smode%d:", ColumnPrefix, k),
			logDetOffset: a.logDetOffset,
			own:          own,
			common:       inverse(own),
		})
	}
	return aligned, nil
}

func inverse(permutation []int32) []int32 {
	out := make([]int32, len(permutation))
	for i, at := range permutation {
		out[at] = int32(i)
	}
	return out
}

func startsInTurn(aligned []alignedMap) (starts [][]float64) {
	for i := range aligned[0].starts() {
		for k, m := range aligned {
			own := m.starts()
			starts = append(starts, append(vec.Permuted(own[i%len(own)], m.common), float64(k)))
		}
	}
	return starts
}

// switchOn traces the branch of a mode, i32[].
func switchOn(mode tensor.Value, aligned []alignedMap, branch func(alignedMap) []tensor.Value) []tensor.Value {
	last := len(aligned) - 1
	if last == 0 {
		return branch(aligned[0])
	}
	return tensor.CondN(mode.Ge(last),
		func() []tensor.Value { return branch(aligned[last]) },
		func() []tensor.Value { return switchOn(mode, aligned[:last], branch) })
}

func (m alignedMap) renamed(column string) string {
	return m.prefix + strings.TrimPrefix(column, ColumnPrefix)
}

func (m alignedMap) renamedColumns() (columns []dataset.Column) {
	for _, c := range m.columns {
		if c.Name != ColumnPrefix+StartsColumn {
			c.Name = m.renamed(c.Name)
			columns = append(columns, c)
		}
	}
	return columns
}

// ownEnv returns the environment in which the map's columns have their first names.
func (m alignedMap) ownEnv(env bundle.Env) bundle.Env {
	env.Data = maps.Clone(env.Data)
	for _, c := range m.columns {
		env.Data[c.Name] = env.Data[m.renamed(c.Name)]
	}
	return env
}

func (m alignedMap) traceForward(env bundle.Env, q tensor.Value) []tensor.Value {
	mapped := m.ownEnv(env).Apply(m.forward, permute(q, m.own))
	return []tensor.Value{mapped[0], mapped[1].Add(m.logDetOffset)}
}

// tracePullback repeats the forward program, since the values that it saves differ in shape between the maps.
func (m alignedMap) tracePullback(env bundle.Env, q, gradient tensor.Value) []tensor.Value {
	env, q = m.ownEnv(env), permute(q, m.own)
	saved := env.Apply(m.forward, q)[2:]
	pulled := env.Apply(m.pullback, append([]tensor.Value{q, gradient}, saved...)...)[0]
	return []tensor.Value{permute(pulled, m.common)}
}

func permute(x tensor.Value, order []int32) tensor.Value {
	if slices.IsSorted(order) {
		return x
	}
	return x.Take(vec.Integers(order), 0)
}
