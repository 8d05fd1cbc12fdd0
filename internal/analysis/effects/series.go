package effects

// This file keeps changes within the times of a latent series. Beyond them a model's expectation would take the series'
// first or last value. Only predictions continue it.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/gmrf"
	"github.com/drey-sampler/drey/pkg/model"
)

// seriesSteps returns the number of steps of a latent series over a column, or 0 if there is none. coords has the labels of
// some of the model's dimensions.
func seriesSteps(m *model.Model, coords map[string][]string, column string) int {
	dim := column + gmrf.StepSuffix
	if slices.Contains(m.Terms, dim) { // a factor of that name
		return 0
	}
	return len(coords[dim])
}

// checkSeries returns an error if a change moves a row beyond the times of a latent series.
func (in *intervention) checkSeries() error {
	for _, column := range in.changed() {
		steps := seriesSteps(in.m, in.bundle.Manifest.Coords, in.name(column))
		if steps == 0 {
			continue
		}
		first, last := slices.Min(in.values(column)), slices.Max(in.values(column))
		slack := (last - first) / float64(2*steps) // less than half a step, to which times are rounded
		for i, time := range in.set[column] {
			isShifted := math.IsNaN(time) && in.add[column] != nil && in.add[column][i] != 0
			switch {
			case isShifted:
				return message.Errorf("%s is the time of a latent series, which has no slope: compare times with --values", in.name(column))
			case time < first-slack || time > last+slack:
				return message.Errorf("%s is beyond the times of the data, where the latent series over %s is unknown: "+
					"choose a time within them, or make predictions for new rows, which continue the series", in.setting([]int{column}, i), in.name(column))
			}
		}
	}
	return nil
}
