package loo

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Compare compares models by their cross-validation estimates for the same observations, in the order of estimates. names
// identify the runs in errors.
func Compare(names []string, estimates []*Estimate) ([]diag.Comparison, error) {
	models := make([]diag.Predictive, len(estimates))
	for i, e := range estimates {
		if problem := estimates[0].mismatch(e); problem != "" {
			return nil, fmt.Errorf("%s and %s can't be compared: %s", names[0], names[i], problem)
		}
		models[i] = e.LOO
	}
	compared := diag.Compare(models...)
	if len(estimates) > 0 && estimates[0].Subsample != nil {
		extrapolateDifferences(estimates, compared)
	}
	return compared, nil
}

// mismatch describes why the scores of two estimates are not comparable, or returns "".
func (e *Estimate) mismatch(other *Estimate) string {
	if problem := cmp.Or(e.subsampleMismatch(other), e.groupMismatch(other)); problem != "" {
		return problem
	}
	rows, otherRows := e.countedRows(), other.countedRows()
	if n, m := len(rows), len(otherRows); n != m {
		why := ""
		if min(n, m) == 1 {
			why = "; gp.Marginal and MultivariateNormal count a whole vector as one observation, as does a single series with ar(): " +
				"compare series with --time COLUMN"
		}
		return fmt.Sprintf("the numbers of observations differ: %d (%s) and %d (%s)%s", n, e.Site.Name, m, other.Site.Name, why)
	}
	if e.Method() != other.Method() {
		return fmt.Sprintf("the first has an elpd_%s, and the second an elpd_%s", e.Method(), other.Method())
	}
	if e.Method() != LeaveOneOut && !slices.Equal(e.Refits.Fold, other.Refits.Fold) {
		return "their folds differ: give both the same options and seed"
	}
	if n, m := len(e.observed(0)), len(other.observed(0)); n != m {
		return fmt.Sprintf("an observation has %d elements in the first (%s) and %d in the second (%s)", n, e.Site.Name, m, other.Site.Name)
	}
	narrow := e.Site.DType == store.F32 || other.Site.DType == store.F32
	for k, row := range rows {
		x, y := e.observed(row), other.observed(otherRows[k])
		for i := range x {
			same := x[i] == y[i] || narrow && float32(x[i]) == float32(y[i])
			if !same && !math.IsNaN(x[i]) && !math.IsNaN(y[i]) {
				return fmt.Sprintf("they observe different data: %s = %.6g in the first, %s = %.6g in the second (the densities of y and log(y) are not comparable)",
					e.rowName(row), x[i], other.rowName(otherRows[k]), y[i])
			}
		}
	}
	return e.scoreMismatch(other, rows, otherRows)
}

// groupMismatch describes how two estimates of as many rows differ in the groups that they leave out, or returns "".
func (e *Estimate) groupMismatch(other *Estimate) string {
	switch a, b := e.Groups, other.Groups; {
	case e.rowCount() != other.rowCount(), a == nil && b == nil:
	case a == nil || b == nil:
		return fmt.Sprintf("one leaves out whole groups of %s, and the other single rows: drey compare, given the stored runs, "+
			"leaves out groups of both unless a discrete site is marginalised", cmp.Or(a, b).Column)
	case !slices.Equal(a.Of, b.Of):
		return fmt.Sprintf("they leave out different groups of rows: of %s in the first, and of %s in the second", a.Column, b.Column)
	case !slices.Equal(e.Elements, other.Elements):
		return "they mask different rows"
	}
	return ""
}

func (e *Estimate) rowCount() int { return tensor.NumElements(e.Rows()) }

// rowName names an element of Rows.
func (e *Estimate) rowName(row int) string {
	if e.Groups != nil {
		return fmt.Sprintf("%s[%d]", e.Site.Name, row)
	}
	return store.Labels(e.Site)[row]
}

// observed returns the values of an element of Rows.
func (e *Estimate) observed(row int) []float64 {
	n := len(e.Observed) / e.rowCount()
	return e.Observed[row*n : (row+1)*n]
}
