package runplot

import (
	"github.com/drey-sampler/drey/internal/analysis/calibrate"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
)

// maxCalibrated is the number of parameters in the plot of a calibration.
const maxCalibrated = 8

// Calibration plots the rank ECDFs and the recovery of the parameters with the smallest p-values.
func Calibration(r *calibrate.Result) canvas.Figure {
	var shown []plot.Calibrated
	for _, q := range r.Worst(maxCalibrated) {
		p := plot.Calibrated{Name: q.Label, Flagged: q.Problem != "", Ranks: q.Ranks}
		if q.Name != calibrate.LogLikelihood {
			p.Truths, p.Means = q.Truths, q.Means
		}
		shown = append(shown, p)
	}
	return plot.Calibration(shown, r.Lower, r.Upper)
}

// CheckPaths returns the first error of CheckPath.
func CheckPaths(paths []string) error {
	for _, path := range paths {
		if err := CheckPath(path); err != nil {
			return err
		}
	}
	return nil
}
