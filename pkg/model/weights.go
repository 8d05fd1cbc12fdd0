package model

import (
	"fmt"
	"math"
	"strconv"
)

// Weights summarises the weights of a response. They multiply the log likelihood, so a row counts as that many
// observations.
type Weights struct {
	Response  string
	Column    string  // that holds the weights; "" if they are an expression
	Rows      int     // with a weight above 0
	Sum       float64 // the number of observations that the rows stand for
	Effective float64 // Kish's (1965) effective sample size, (Σw)² / Σw²
	Whole     bool    // all weights are integers
}

// Observations returns Sum as text.
func (w Weights) Observations() string {
	if w.Sum < 10 {
		return strconv.FormatFloat(w.Sum, 'g', 2, 64)
	}
	return strconv.FormatFloat(w.Sum, 'f', 0, 64)
}

// Notes returns the entries of Model.Notes that report the weights: how many observations they stand for, then any
// Warning.
func (w Weights) Notes() []string {
	notes := []string{fmt.Sprintf("with their weights, the %d rows of %s count as %s observations", w.Rows, w.Response, w.Observations())}
	if warning := w.Warning(); warning != "" {
		notes = append(notes, warning)
	}
	return notes
}

const (
	// Integer weights are taken for frequencies unless they are large in many rows: frequency tables have few cells.
	surveyRows, surveyWeight = 100, 10
	// Intervals may be this much too narrow or too wide without a warning. Fractions are also used to discount data
	// on purpose, so they get more room.
	tooNarrow, tooWide = 1.15, 2
)

// Warning returns a warning if the weights look like sampling weights and would then give wrong intervals, or else "".
func (w Weights) Warning() string {
	ratio := math.Sqrt(w.Sum / w.Effective)
	frequencies := w.Whole && (w.Rows < surveyRows || w.Sum < surveyWeight*float64(w.Rows))
	if frequencies || !(ratio > tooNarrow || ratio < 1.0/tooWide) {
		return ""
	}
	why, how, name := "large", "narrow", w.Column
	if !w.Whole {
		why = "not integers"
	}
	if ratio < 1 {
		ratio, how = 1/ratio, "wide"
	}
	if name == "" {
		name = "w"
	}
	scaled := fmt.Sprintf("weights(%s / mean(%[1]s)) keeps the sample size", name)
	if math.Sqrt(float64(w.Rows)/w.Effective) > tooNarrow {
		scaled = fmt.Sprintf("weights(%s * mean(%[1]s) / mean(%[1]s^2)) scales them to their effective sample size, %.0f", name, w.Effective)
	}
	return fmt.Sprintf("The weights of %s are %s, like sampling weights, but are taken as frequencies. "+
		"If they are sampling weights, the intervals are about %s times too %s: %s.",
		w.Response, why, strconv.FormatFloat(ratio, 'f', max(0, 1-int(math.Log10(ratio))), 64), how, scaled)
}
