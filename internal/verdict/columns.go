package verdict

// This file estimates the diagnostics of columns, the scalar quantities of a run, and sets their thresholds.

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Column is an element of a site, or the indicator of one value of a discrete element.
type Column struct {
	Label     string
	Auxiliary bool // it is shown on request, and not judged
	diag.Summary
}

// Sites returns the sites that a run's summary describes.
func Sites(run *store.Run) []store.Site {
	return slices.DeleteFunc(slices.Clone(run.Schema.Sites), func(site store.Site) bool {
		return site.Kind == store.Auxiliary && !slices.Contains(run.Settings.Save, site.Name)
	})
}

// IsFit reports whether a run is a variational fit.
func IsFit(run *store.Run) bool {
	return run.Schema.SampleStats && settings.TraitsOf(run.Settings.Kernel).Variational
}

// CountColumns returns diag.Workspace.Columns for a run. It is 0 for a variational fit, whose draws are independent.
func CountColumns(run *store.Run) (n int) {
	if IsFit(run) {
		return 0
	}
	for i := range run.Schema.Sites {
		if site := &run.Schema.Sites[i]; site.Kind != store.Auxiliary {
			n += site.Size()
		}
	}
	return n
}

// Rounding returns the relative rounding noise allowed in a constant that is recomputed in each draw, such as the diagonal
// of a correlation matrix: eight units in the last place.
func Rounding(site *store.Site) float64 {
	if site.DType == store.F32 {
		return 8 * 0x1p-23
	}
	return 8 * 0x1p-52
}

// Summarise is w.Summarise, except that draws which differ only by their site's Rounding count as constant.
func Summarise(w *diag.Workspace, draws [][]float64, prob, rounding float64) diag.Summary {
	s := w.Summarise(draws, prob)
	if !(s.SD > 0 && s.SD <= rounding*math.Abs(s.Mean)) {
		return s
	}
	constant := make([][]float64, len(draws))
	for c := range constant {
		constant[c] = slices.Repeat([]float64{s.Median}, len(draws[c]))
	}
	return w.Summarise(constant, prob)
}

// StateLabel returns the label of the indicator of one value of a discrete element.
func StateLabel(label string, state float64) string { return fmt.Sprintf("%s = %g", label, state) }

// ofVarying returns a diagnostic of each column that is neither constant nor auxiliary.
func (e *Evidence) ofVarying(diagnostic func(*Column) float64) (values []float64) {
	for i := range e.Columns {
		if c := &e.Columns[i]; !c.Auxiliary && c.SD != 0 {
			values = append(values, diagnostic(c))
		}
	}
	return values
}

// ESSThreshold returns the bulk and tail ESS that each column needs: see diag.ESSThreshold. For Partial evidence it is a
// lower bound.
func (e *Evidence) ESSThreshold() float64 {
	chains := e.Run.Settings.Chains
	if e.Partial {
		return diag.LeastESSThreshold(diag.MinESS(chains), chains, CountColumns(e.Run))
	}
	return diag.ESSThreshold(diag.MinESS(chains), chains, e.ofVarying((*Column).ESS))
}

// RHatThreshold returns the R-hat that no column may exceed: see diag.RHatThreshold. For Partial evidence it is an upper
// bound.
func (e *Evidence) RHatThreshold() float64 {
	chains := e.Run.Settings.Chains
	if e.Partial {
		return diag.MostRHatThreshold(chains, CountColumns(e.Run))
	}
	return diag.RHatThreshold(chains, CountColumns(e.Run), e.ofVarying(func(c *Column) float64 { return c.RHat }))
}

// ESS returns the smaller of the bulk and tail ESS.
func (c *Column) ESS() float64 { return min(c.ESSBulk, c.ESSTail) }
