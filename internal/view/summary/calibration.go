package summary

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/calibrate"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// Layout of the table of a calibration.
const (
	maxCalibrated  = 30 // rows
	calibratedRoom = 20 // for a name: what the other columns leave of 80
)

// Calibration writes the result of simulation-based calibration: a table, and the verdict.
func Calibration(w io.Writer, r *calibrate.Result) error {
	var b strings.Builder
	about := fmt.Sprintf("%s of %s", Count(r.Simulations, "simulation"), screen.Printable(r.Model))
	if r.Generator != "" {
		about += ", with data from a generator"
	}
	wrap(&b, fmt.Sprintf("%s, seed %d", about, r.Seed))
	b.WriteByte('\n')
	shown := r.Worst(maxCalibrated)
	var labels []string
	for _, q := range shown {
		labels = append(labels, q.Label)
	}
	rows := [][]string{{"", "p_value", fmt.Sprintf("cover%.0f", 100*r.Prob), "z_score", "contraction", "rmse", ""}}
	for i, name := range screen.Names(labels, calibratedRoom) {
		q := shown[i]
		row := []string{
			name, pValue(float64(q.PValue)), twoDecimals(float64(q.Coverage)), twoDecimals(float64(q.ZScore)),
			twoDecimals(float64(q.Contraction)), strconv.FormatFloat(float64(q.RMSE), 'g', 2, 64), string(q.Problem),
		}
		if q.Name == calibrate.LogLikelihood { // it is not a parameter to recover
			row[4], row[5] = "", ""
		}
		rows = append(rows, row)
	}
	align(&b, rows)
	if more := len(r.Quantities) - len(shown); more > 0 {
		fmt.Fprintf(&b, "… and %d more with larger p-values, listed by --json\n", more)
	}
	b.WriteByte('\n')
	wrap(&b, screen.Printable(r.Verdict))
	if problems := fitProblems(r.Unconverged, r.Divergent, r.Simulations-r.Failed, "fit"); problems != "" {
		wrap(&b, problems+". Their ranks are included.")
	}
	if r.Failed > 0 {
		wrap(&b, fmt.Sprintf("%s failed; wide priors often simulate data that no model can fit. The first error: %s",
			Count(r.Failed, "simulation"), screen.Printable(r.FirstError)))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func pValue(p float64) string {
	switch {
	case p < 1e-9:
		return "<1e-09"
	case p < 0.001:
		return strconv.FormatFloat(p, 'e', 0, 64)
	}
	return strconv.FormatFloat(p, 'f', 3, 64)
}
