package adapt

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// MetricKind names a metric: how the inverse mass matrix is found.
type MetricKind string

// The kinds, a file each.
const (
	// MetricDraws: diagonal, the variances of the draws, as in Stan; while there are few, those of MetricGradients.
	MetricDraws MetricKind = "diag-draws"
	// MetricGradients: diagonal, √(variance of the draws / variance of the gradients), which minimises the Fisher divergence
	// to a standard normal (nutpie, nuts-rs adapt_diag).
	MetricGradients MetricKind = "diag-grad"
	// MetricDense: the covariance matrix of the draws, as far as correlations aren't chance.
	MetricDense MetricKind = "dense"
	// MetricLowRank: a full matrix, from draws and gradients together (Seyboldt, Carlson & Carpenter
	// 2026); a diagonal alone where more does not pay. Chains find it on the host: Adaptation.Pooled.
	MetricLowRank MetricKind = "low-rank"
	// MetricWindows: the diagonal of MetricLowRank, found in the same way.
	MetricWindows MetricKind = "diag-windows"
	// MetricDirections: those variances, and the few directions in which the posterior differs most from them: MetricLowRank for many parameters.
	MetricDirections MetricKind = "directions"
	// MetricUnit: as it starts, the unit matrix unless one is given; never adapted.
	MetricUnit MetricKind = "unit"
)

// row is a metric by its name.
type row struct {
	kind MetricKind
	metric
}

// metrics returns a row for each kind: all that is known of it outside of its file.
func metrics() []row {
	return []row{
		{MetricDraws, diagonal{draws: true}}, {MetricGradients, diagonal{}}, {MetricDense, dense{}}, {MetricLowRank, lowRank{}},
		{MetricDirections, directions{lowRank{diagonal: true}}}, {MetricWindows, lowRank{diagonal: true}}, {MetricUnit, unit{}},
	}
}

// metric is what warmup does with a kind of inverse mass matrix: in a chain's program, and on the host for all chains together.
type metric interface {
	// adapted reports whether warmup changes the matrix at all.
	adapted() bool
	// full reports whether the matrix has D² elements; else it has D variances, or stays as it was given.
	full() bool
	// jumps reports whether chains that adapt together search for a step size after the metric has changed.
	jumps() bool
	// observe returns the moments of positions f[D], and of gradients or none, that chains which adapt together report.
	observe(position tensor.Value) (positions, gradients Welford)
	// products returns the lengths of M2 in the reports of chains of D dimensions.
	products(dim int) (positions, gradients int)
	// pool returns the matrix that follows from all reports, D variances or D² elements, nil for one that stays; before, nil for none, is the last one.
	pool(v *view, before []float64) []float64
}

// traced is a metric that the program of a chain alone can adapt.
type traced interface {
	metric
	// windows returns those of a warmup of n draws.
	windows(n int) []Window
	// begin returns the moments that a chain keeps, at its first position f[D].
	begin(position tensor.Value) Moving
	// learn returns what it knows after a draw, and endWindow after a window, that adapts the metric.
	learn(l learned, position, gradient tensor.Value) learned
	endWindow(l learned) learned
}

// planner is a metric with a pooled warmup of its own. Chains that adapt alone go through it too, each with decisions about itself.
type planner interface {
	metric
	// plan returns the windows of a warmup of n draws, and ending those after the last metric, from draw at on.
	plan(n int) []Window
	ending(at, n int) []Window
	// begin returns the metric of a first factor, f[D] or f[D, D].
	begin(factor tensor.Value) (diagonal tensor.Value, full Full)
	// improve changes the metric of a decision from what pool has returned.
	improve(v *view, d *Decision)
	// settled reports whether the metric of a decision needs no further window.
	settled(v *view, d *Decision, chains int) bool
}

// mover is a metric that moves with each draw of a chain, so that its step size can follow. After the others change a step size is searched for.
type mover interface {
	metric
	// first returns the factor f[D] that the gradient at the first point suggests.
	first(gradient tensor.Value) tensor.Value
	// move returns the factor f[D] from moments of draws and gradients, elements of old where they do not say.
	move(old tensor.Value, draws, gradients Welford) tensor.Value
}

// learned are the Values that a draw changes in a window that adapts the metric.
type learned struct {
	Moments Moving
	Factor  tensor.Value
}

// Metrics returns the names of all kinds.
func Metrics() []string {
	var names []string
	for _, r := range metrics() {
		names = append(names, string(r.kind))
	}
	return names
}

// Validate returns an error for an unknown kind.
func (m MetricKind) Validate() error {
	if slices.Contains(Metrics(), string(m)) {
		return nil
	}
	return fmt.Errorf("unknown metric %q (want one of %s)", m, strings.Join(Metrics(), ", "))
}

// find returns the metric of a kind that is known.
func (m MetricKind) find() metric {
	for _, r := range metrics() {
		if r.kind == m {
			return r.metric
		}
	}
	panic("adapt: " + m.Validate().Error())
}

// traced returns the metric that a chain adapts by itself in its program.
func (a Adaptation) traced() traced {
	if t, ok := a.Metric.find().(traced); ok {
		return t
	}
	return alone
}

// Decided reports whether the metric comes from decisions on the host alone, also for chains that adapt alone. An unknown kind's does not.
func (m MetricKind) Decided() bool {
	for _, r := range metrics() {
		if _, ok := r.metric.(planner); ok && r.kind == m {
			return true
		}
	}
	return false
}

// ForCorrelations returns the metric that knows those of so many parameters.
func ForCorrelations(parameters int) MetricKind {
	if parameters <= mostFull {
		return MetricLowRank
	}
	return MetricDirections
}

// Adapted reports whether warmup changes the matrix.
func (m MetricKind) Adapted() bool { return m.find().adapted() }

// CheckFull returns an error where a metric has no room for an inverse mass matrix of D² elements. It says which have, each after what
// names a metric, as a flag does.
func (m MetricKind) CheckFull(named string) error {
	x := m.find()
	if _, both := x.(planner); both || x.full() || !x.adapted() {
		return nil
	}
	var others []string
	for _, r := range metrics() {
		if r.full() {
			others = append(others, named+string(r.kind)+" adapts it")
		} else if !r.adapted() {
			others = append(others, named+string(r.kind)+" keeps it")
		}
	}
	return fmt.Errorf("it is a full matrix, which %s%s has no room for: %s", named, m, strings.Join(others, ", "))
}

// Limits of nutpie's inverse masses (nuts-rs, adapt_diag): beyond them only rounding errors are scaled.
const (
	smallestVariance = 1e-20
	largestVariance  = 1e20
)

// priorDraws is as if so many draws had shown no correlation.
const priorDraws = 5.0

// Factor returns F with F·Fᵀ = inverse mass matrix: the square roots of f[D], the Cholesky factor of f[D, D], NaN where it is not
// positive definite.
func Factor(inverseMass tensor.Value) tensor.Value {
	if inverseMass.Rank() == 2 {
		return inverseMass.Cholesky()
	}
	return inverseMass.Sqrt()
}
