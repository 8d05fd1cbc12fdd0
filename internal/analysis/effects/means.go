package effects

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Estimated marginal means (Searle, Speed and Milliken 1980), with the defaults of R's emmeans. The other predictors
// form a reference grid: all combinations of the factors' levels, with numeric columns at their means. The linear
// predictor is averaged over the grid with equal weights, and then transformed to the response scale.

// maxCells limits a reference grid, since each cell costs a pass over the rows for each value and draw.
const maxCells = 1000

// ReferenceGrid describes the predictors that marginal means average over.
type ReferenceGrid struct {
	Factors    []string           `json:"factors"`    // their levels have equal weights
	Covariates map[string]float64 `json:"covariates"` // the mean at which each is held

	covariates []string // the same in order, as "age = 41.2"
}

// predictorsOfMeans returns the columns that the averaged quantities depend on. The others stay out of the reference
// grid: numbers of trials, or predictors of a residual scale.
func (in *intervention) predictorsOfMeans(how Method) (columns []int, err error) {
	targets, err := in.targets(how)
	if err != nil {
		return nil, err
	}
	for _, o := range in.mediators { // they are simulated, so their whole distributions count
		columns = append(columns, o.inputs...)
	}
	_, err = tensor.TraceLike(in.f, func(args []tensor.Value) []tensor.Value {
		all := in.f.ApplyWith(nil, args...)
		for _, t := range targets {
			x := all[t.first+meanResult]
			if t.value != nil {
				x = t.value(args)
			}
			columns = append(columns, inputsOf(args[firstColumn:], x)...)
		}
		return all
	})
	return columns, err
}

// balance replaces each change with one for each cell of the reference grid of some columns. The cells of a change are
// consecutive.
func (in *intervention) balance(predictors []int) (*ReferenceGrid, error) {
	grid, levels := &ReferenceGrid{Factors: []string{}, Covariates: map[string]float64{}}, map[int][]float64{}
	var open []int
	for column, c := range in.m.Columns {
		predictor := slices.Contains(in.m.Terms, c.Name) || in.sources(column) != nil
		simulated := slices.ContainsFunc(in.outcomes, func(o outcome) bool { return o.column == column }) && len(in.mediators) > 0
		if !predictor || !slices.Contains(predictors, column) || in.isSet(column) || simulated {
			continue
		}
		open = append(open, column)
		x := slices.Compact(slices.Sorted(slices.Values(in.known(column))))
		if c.Groups == nil && len(x) > 2 { // emmeans, too, takes an indicator for a factor
			mean := in.mean(column)
			if levels[column] = []float64{mean}; c.Transform != nil {
				mean = c.Transform.Back(0, mean)
			}
			grid.Covariates[c.Name] = mean
			grid.covariates = append(grid.covariates, c.Name+" = "+variable{Column: c}.brief(mean))
			continue
		}
		levels[column], grid.Factors = x, append(grid.Factors, c.Name)
		if in.cells *= len(x); in.cells > maxCells {
			return nil, message.Errorf("the levels of %s have more than %d combinations: hold some fixed with --at, "+
				"or leave out --marginal-means to average over the rows", phrase.List(grid.Factors), maxCells)
		}
	}
	in.repeatChanges()
	period := 1
	for _, column := range open {
		x := levels[column]
		in.set[column] = make([]float64, in.changes*in.cells)
		for i := range in.set[column] {
			in.set[column][i] = x[i/period%len(x)]
		}
		period *= len(x)
	}
	return grid, nil
}

// repeatChanges repeats each change for all cells. One that starts from each row's value starts from the mean instead.
func (in *intervention) repeatChanges() {
	for column, values := range in.set {
		var repeated []float64
		for i, x := range values {
			if math.IsNaN(x) {
				x = in.mean(column) + in.add[column][i]
			}
			repeated = append(repeated, slices.Repeat([]float64{x}, in.cells)...)
		}
		in.set[column] = repeated
	}
	clear(in.add)
}

// known returns the values of a column that are not missing.
func (in *intervention) known(column int) []float64 {
	return slices.DeleteFunc(slices.Clone(in.values(column)), math.IsNaN)
}

func (in *intervention) mean(column int) float64 {
	return numeric.Mean(in.known(column))
}

// brief is label with four significant digits.
func (v variable) brief(x float64) string {
	if v.isDate() {
		return v.label(math.Round(x))
	}
	return fmt.Sprintf("%.4g", x)
}

// describe says how marginal means were computed. links are those on whose scale they were averaged.
func (g *ReferenceGrid) describe(links []string) string {
	text := "Estimated marginal means"
	if len(g.Factors) > 0 {
		text += ", with equal weights for the levels of " + phrase.List(g.Factors)
		if len(links) > 0 {
			text += " on the " + strings.Join(links, " or ") + " scale"
		}
	}
	if len(g.covariates) > 0 {
		text += ", at the mean " + phrase.List(g.covariates)
	}
	return text + "."
}
