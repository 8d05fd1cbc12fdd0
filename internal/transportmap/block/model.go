package block

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// cutModel is a posterior that is cut at its effects, with the structure of its block map.
//
// The variables of the map's quadratic are numbered by slot: first the elements of θ that the outer density's gradient
// depends on, then the effects of each stage.
type cutModel struct {
	*marginal.Density
	vec.Random
	*jacobian
	cut                  *structure.Cut
	polar                polarRows // all positions of a cutModel and its density are in these coordinates
	inner                *tensor.Func
	innerCall, outerCall *compiled.Session

	globals     []int32 // the indices in the position of θ
	transformed []bool  // for each of them, as in marginal.Problem
	effectOf    []int   // for each element of the vector of effects, its array in the cut
	solitary    []bool  // for each such array: no term of the outer density has an element of it and any other, as in a prior
	quadratic   bool    // the outer density is quadratic in the effects

	stages []*blockStage
	direct []int32 // the indices in θ of the first slots
	effect []int32 // for each later slot
	// The slots from last on belong to a last stage of independent blocks, whose quadratic is stored by block.
	last int
	// The curvature in a class of effects is multiplied by a power of each scale, such as σ⁻² under normal errors.
	class   []int32   // for each effect; 0 if its curvature is constant
	members [][]int32 // of each class
}

// probePoint is a point at which the outer density is differentiated.
type probePoint struct {
	position, effects, gradient []float64
	steps                       []float64 // of the differences in each effect
}

// The steps of differences are differenceShare of the spread of an array of effects, and scaleStep in θ's sd or log scale.
const differenceShare, scaleStep = 3e-7, 1e-3

// openCutModel compiles the two parts of a cut. Closing d frees them.
func openCutModel(d *marginal.Density, run *bundle.Reduced, cut *structure.Cut, r vec.Random) (*cutModel, error) {
	b := &cutModel{Density: d, Random: r, cut: cut, polar: findPolarRows(&run.Manifest)}
	local := make([]bool, run.Manifest.Dimension)
	for _, s := range cut.Sites {
		copy(local[s.Offset:], slices.Repeat([]bool{true}, s.Size))
	}
	for i, isLocal := range local {
		if !isLocal {
			b.globals, b.transformed = append(b.globals, int32(i)), append(b.transformed, marginal.IsTransformed(&run.Manifest, i))
		}
	}
	for i, e := range cut.Effects {
		b.effectOf = append(b.effectOf, slices.Repeat([]int{i}, e.To-e.From)...)
	}
	outer, err := cut.Outer()
	if err == nil {
		outer, err = b.polar.compose(outer, 1)
	}
	if err == nil {
		b.inner, err = cut.Inner()
	}
	if err == nil {
		b.inner, err = b.polar.compose(b.inner, 0)
	}
	if err != nil {
		return nil, err
	}
	b.innerCall = d.OpenHoisted(b.inner, run.Columns)
	outer, columns, err := onDistinctRows(outer, run)
	if err != nil {
		return nil, err
	}
	b.outerCall = d.OpenHoisted(outer, columns)
	return b, d.Err
}

// effects evaluates Cut.Inner.
func (b *cutModel) effects(position, source []float64) []float64 {
	return b.Call(b.innerCall, []int{len(b.effectOf)}, position, source)[0]
}

// outer returns the gradient of Cut.Outer.
func (b *cutModel) outer(effects, position []float64) []float64 {
	b.Count++
	return b.Call(b.outerCall, []int{1, len(effects)}, effects, position)[1]
}

// probePoints returns the effects of some positions, each paired with the mean position.
func (b *cutModel) probePoints(positions [][]float64) []*probePoint {
	effects := marginal.Collect(b, len(positions), func(b *cutModel, i int) []float64 { return b.effects(positions[i], positions[i]) })
	centre, _ := columnMoments(positions)
	means, variances := columnMoments(effects)
	steps := make([]float64, len(variances))
	for _, e := range b.cut.Effects {
		spread := 0.0
		for i := e.From; i < e.To; i++ {
			spread += (variances[i] + float64(1e-4*vec.Square(means[i]))) / float64(e.To-e.From)
		}
		copy(steps[e.From:], slices.Repeat([]float64{differenceShare * cmp.Or(math.Sqrt(spread), 1)}, e.To-e.From))
	}
	return marginal.Collect(b, len(effects), func(b *cutModel, i int) *probePoint {
		return &probePoint{centre, effects[i], b.outer(effects[i], centre), steps}
	})
}

// analyse sets the structure, from at least two points.
func (b *cutModel) analyse(points []*probePoint) (err error) {
	at := points[0]
	if b.jacobian, err = b.measureJacobian(at.position, vec.Plus(at.position, 0.1, b.Normals(len(at.position)))); err != nil {
		return err
	}
	all := int32s(len(b.effectOf))
	for _, e := range b.cut.Effects {
		b.solitary = append(b.solitary, !b.leaks(at, [][]int32{all[e.From:e.To]}, all))
	}
	if err := b.arrange(at); err != nil {
		return err
	}
	along := func(p *probePoint) []float64 {
		return vec.Plus(b.outer(vec.Plus(p.effects, 1, p.steps), p.position), -1, p.gradient)
	}
	first := along(at)
	b.quadratic = vec.Norm(vec.Plus(along(points[1]), -1, first)) < 1e-3*vec.Norm(first)
	b.classify(at)
	b.last = len(b.direct)
	for i, s := range b.stages {
		s.first, b.effect = len(b.direct)+len(b.effect), append(b.effect, slices.Concat(s.rows...)...)
		if !s.independent || i < len(b.stages)-1 {
			b.last = len(b.direct) + len(b.effect)
		}
	}
	if b.last > maxEarlier || (b.last > fewEarlier && b.last*len(b.effect) > maxCross) {
		return errLargeBlock
	}
	return b.Err
}

// isTooCoupled reports whether analyse refuses a large model at random points. That takes about a gradient for each element
// of θ, and reaching the posterior thousands.
func (b *cutModel) isTooCoupled() bool {
	dimension := b.inner.In[0].Shape[0]
	if dimension <= maxEarlier {
		return false
	}
	trial := *b
	trial.Random = vec.Random{Stream: b.Fold(2)}
	points := trial.probePoints([][]float64{vec.Scale(trial.Normals(dimension), 0.1), vec.Scale(trial.Normals(dimension), 0.1)})
	return numeric.IsFinite(numeric.Sum(points[0].gradient)) && errors.Is(trial.analyse(points), errLargeBlock)
}

// classify sets direct and the classes: a row of many blocks, or else an array of effects, whose gradient a scale changes.
func (b *cutModel) classify(at *probePoint) {
	scaled := make([]bool, len(at.effects))
	for k, gradient := range marginal.Parallel(b, len(b.globals), func(b *cutModel, k int) []float64 {
		return b.outer(at.effects, vec.Moved(at.position, int(b.globals[k]), scaleStep))
	}) {
		if !slices.Equal(gradient, at.gradient) {
			b.direct = append(b.direct, int32(k))
			for e, g := range gradient {
				scaled[e] = scaled[e] || b.transformed[k] && g != at.gradient[e]
			}
		}
	}
	b.class, b.members = make([]int32, len(scaled)), [][]int32{nil}
	for _, s := range b.stages {
		sets := s.rows
		if s.form != manyBlocks {
			sets = make([][]int32, len(b.cut.Effects))
			for _, row := range s.rows {
				sets[b.effectOf[row[0]]] = append(sets[b.effectOf[row[0]]], row...)
			}
		}
		for _, set := range sets {
			if slices.ContainsFunc(set, func(e int32) bool { return scaled[e] }) {
				for _, e := range set {
					b.class[e] = int32(len(b.members))
				}
				b.members = append(b.members, set)
			}
		}
	}
}

// columnMoments returns the mean and the variance of each column.
func columnMoments(rows [][]float64) (means, variances []float64) {
	share := 1 / float64(len(rows))
	means, variances = make([]float64, len(rows[0])), make([]float64, len(rows[0]))
	for _, row := range rows {
		vec.AddScaled(means, share, row)
	}
	for _, row := range rows {
		for i, x := range row {
			variances[i] += float64(share * vec.Square(x-means[i]))
		}
	}
	return means, variances
}

func (b cutModel) On(d *marginal.Density) *cutModel {
	b.Density, b.Random = d, vec.Random{}
	return &b
}
