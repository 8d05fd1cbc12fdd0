package model

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// What Compile makes of a model. Package bundle has it, and what chains need of it.
type (
	Bundle     = bundle.Bundle     // a model as programs
	Manifest   = bundle.Manifest   // describes a bundle
	SiteInfo   = bundle.SiteInfo   // a site in a manifest
	ColumnInfo = bundle.ColumnInfo // a data column in a manifest
	PlateInfo  = bundle.PlateInfo  // a plate in a manifest
	Kind       = bundle.Kind       // of a site
	Precision  = bundle.Precision  // in which floats a model computes

	Reduced   = bundle.Reduced   // a bundle that reads fewer rows
	General   = bundle.General   // a bundle whose programs serve many data sets
	Surrogate = bundle.Surrogate // how the rows are asked for that a bundle's log density lacks
	Expansion = bundle.Expansion // of a sum over rows
	Finder    = bundle.Finder    // finds where to expand it
	Proxy     = bundle.Proxy     // stands in for each row while some are estimated from others

	Target = bundle.Target // the log density that a kernel samples
	Env    = bundle.Env    // what is fixed within a step
	Sum    = bundle.Sum    // what was asked of rows that are outside of a program
)

// The kinds of sites.
const (
	Latent        = bundle.Latent
	Auxiliary     = bundle.Auxiliary
	Discrete      = bundle.Discrete
	Observed      = bundle.Observed
	Deterministic = bundle.Deterministic
	FactorSite    = bundle.FactorSite
	ParamSite     = bundle.ParamSite
	Collapsed     = bundle.Collapsed
	PlateSite     = bundle.PlateSite
)

// The precisions and the proxies.
const (
	F64   = bundle.F64
	F32   = bundle.F32
	Mixed = bundle.Mixed

	Taylor1 = bundle.Taylor1
	Taylor2 = bundle.Taylor2
	NoProxy = bundle.NoProxy
)

// ErrSummed says that chains read sums in the place of the rows, so that there are none to take out.
var ErrSummed = bundle.ErrSummed

// Precisions returns the names of all precisions.
func Precisions() []string { return bundle.Precisions() }

// Whole returns a bundle of the model with its columns as they are.
func (m *Model) Whole(b *Bundle) *Reduced { return b.Whole(m.Columns) }

// Reduce returns what a bundle of the model becomes for its columns, of which it then reads fewer rows where that will do.
func (m *Model) Reduce(b *Bundle) (*Reduced, error) { return b.Reduce(m.Columns, m.mixed) }

// WatchSolvers returns a program that says how the solutions of differential equations ended that f computes; nil where it has none.
func WatchSolvers(f *tensor.Func) (*tensor.Func, error) { return bundle.WatchSolvers(f) }

// SolverGaveUp says which solver gave up, why, and what to do, given a program of WatchSolvers and its results; "" where none did.
func SolverGaveUp(w *tensor.Func, results []*tensor.Array) string {
	return bundle.SolverGaveUp(w, results)
}
