package model

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Aliases of the types in package bundle, which holds the output of Compile in the form that samplers need.
type (
	Bundle     = bundle.Bundle     // a compiled model
	Manifest   = bundle.Manifest   // describes a bundle
	SiteInfo   = bundle.SiteInfo   // a site in a manifest
	ColumnInfo = bundle.ColumnInfo // a data column in a manifest
	PlateInfo  = bundle.PlateInfo  // a plate in a manifest
	Kind       = bundle.Kind       // of a site
	Precision  = bundle.Precision  // the float types that a model computes in

	Reduced   = bundle.Reduced   // a bundle that reads fewer rows
	General   = bundle.General   // a bundle whose programs serve many data sets
	Surrogate = bundle.Surrogate // describes how to query rows held outside a bundle's log density
	Expansion = bundle.Expansion // of a sum over rows
	Finder    = bundle.Finder    // finds the expansion point
	Proxy     = bundle.Proxy     // approximates each row's term in subsampling estimators

	Target = bundle.Target // the log density that a kernel samples
	Env    = bundle.Env    // what is fixed within a step
	Sum    = bundle.Sum    // the result of a query of rows held outside a program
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

// ErrSummed reports that the rows were replaced by sufficient statistics, so that none can be split off.
var ErrSummed = bundle.ErrSummed

// Precisions returns the names of all precisions.
func Precisions() []string { return bundle.Precisions() }

// Whole returns a bundle of the model with its columns unreduced.
func (m *Model) Whole(b *Bundle) *Reduced { return b.Whole(m.Columns) }

// Reduce specialises a bundle of the model to its columns, so that it reads fewer rows where possible.
func (m *Model) Reduce(b *Bundle) (*Reduced, error) { return b.Reduce(m.Columns, m.mixed) }

// WatchSolvers returns a program that reports the final status of the ODE solvers in f, or nil if f has none.
func WatchSolvers(f *tensor.Func) (*tensor.Func, error) { return bundle.WatchSolvers(f) }

// SolverGaveUp explains which solver failed, why, and what to do, given a program from WatchSolvers and its results. It
// returns "" if none failed.
func SolverGaveUp(w *tensor.Func, results []*tensor.Array) string {
	return bundle.SolverGaveUp(w, results)
}
