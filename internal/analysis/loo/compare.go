package loo

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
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
	return diag.Compare(models...), nil
}

// mismatch describes how the observations of two estimates differ, or returns "".
func (e *Estimate) mismatch(other *Estimate) string {
	if n, m := len(e.Elements), len(other.Elements); n != m {
		why := ""
		if min(n, m) == 1 {
			why = "; gp.Marginal and MultivariateNormal count a whole vector as one observation"
		}
		return fmt.Sprintf("the numbers of observations differ: %d (%s) and %d (%s)%s", n, e.Site.Name, m, other.Site.Name, why)
	}
	if e.Method() != other.Method() {
		return fmt.Sprintf("the first has an elpd_%s, and the second an elpd_%s", e.Method(), other.Method())
	}
	if e.Method() != LeaveOneOut && !slices.Equal(e.Refits.Fold, other.Refits.Fold) {
		return "their folds differ: give both the same options and seed"
	}
	if len(e.Observed)/e.Site.Size() != len(other.Observed)/other.Site.Size() {
		return fmt.Sprintf("an observation has %d elements in the first (%s) and %d in the second (%s)",
			len(e.Observed)/e.Site.Size(), e.Site.Name, len(other.Observed)/other.Site.Size(), other.Site.Name)
	}
	narrow := e.Site.DType == store.F32 || other.Site.DType == store.F32
	for k := range e.Elements {
		x, y := e.observed(k), other.observed(k)
		for i := range x {
			same := x[i] == y[i] || narrow && float32(x[i]) == float32(y[i])
			if !same && !math.IsNaN(x[i]) && !math.IsNaN(y[i]) {
				return fmt.Sprintf("they observe different data: %s = %.6g in the first, %s = %.6g in the second (the densities of y and log(y) are not comparable)",
					e.Labels()[k], x[i], other.Labels()[k], y[i])
			}
		}
	}
	return ""
}

// observed returns the values of the k-th unmasked observation.
func (e *Estimate) observed(k int) []float64 {
	n := len(e.Observed) / e.Site.Size()
	return e.Observed[e.Elements[k]*n : (e.Elements[k]+1)*n]
}
