package runplot

import (
	"fmt"
	"math"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
)

// Estimates returns a forest plot of a table: the median and credible interval of each row.
func Estimates(t *estimate.Table) canvas.Figure {
	rows := make([]plot.Interval, len(t.Rows))
	for i, r := range t.Rows {
		rows[i] = plot.Interval{Name: t.Name(i), Low: r.QLow, Middle: r.Median, High: r.QHigh, Observed: math.NaN()}
		if r.NotEstimable {
			rows[i].Name += " (" + estimate.Mark(true) + ")"
		}
	}
	return plot.Intervals(rows, strings.TrimPrefix(fmt.Sprintf("%s: median and %.4g %% interval", t.Axis, 100*t.Prob), ": "))
}
