// Package density holds the exact log density of a posterior, for checks that run on the host. It is in f64 and on
// the model's own unconstrained space, whatever the chains evaluate.
//
// [Promote] converts a model of lower precision. [InMemory] and [OfTable] add a subsample of many rows, on which a
// search is cheap. [Values], [Gradient] and [Optimiser] compile a density, to evaluate or maximise it. A [Device] evaluates
// a costly one at many positions in each call.
package density

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Density is a posterior's log density in several forms. Each has LogDensity and Constrain, which take an f64 position
// and the form's Columns. The columns keep their dtypes, and begin with those of Model.
type Density struct {
	// Model is unreduced, as package structure needs it. For tall data it is the subsample's.
	Model *bundle.Reduced
	// Run covers all rows, through sufficient statistics if there are any. For tall data it is Subsample.
	Run *bundle.Reduced
	// Subsample estimates the sum over the rows from some of them. It is nil unless there are many. For tall data,
	// its Constrain returns a scalar NaN for each site that depends on them.
	Subsample *bundle.Reduced
	// Weight is the number of rows that each row of Subsample stands for, on average.
	Weight float64
	// TableRows is the number of all rows. It is 0 unless they have been cut from the density.
	TableRows int
	// MayLackRows says that Subsample may lack rows that alone inform some parameters, and with them a mode.
	MayLackRows bool
	// Tall is nil if Run covers all rows.
	Tall *Tall
	// Rows is nil unless there are many, and the density can be cut at their sum.
	Rows func() (*Rows, error)
	// Device evaluates Run on a GPU or TPU. It is nil unless that pays. Whoever uses it closes it.
	Device *Device

	pass *allRows // of Tall and Rows; nil if there is none
}

// Close frees what passes have opened. Further ones may follow.
func (d *Density) Close() error {
	if d.pass == nil {
		return nil
	}
	return d.pass.close()
}

// variant returns an f64 bundle for the given columns, without a density. It has the other programs of b that
// bundle.Reduced covers, each converted by adapt.
func variant(b *bundle.Bundle, columns []dataset.Column, adapt func(*tensor.Func) (*tensor.Func, error)) (_ *bundle.Bundle, err error) {
	out := &bundle.Bundle{Manifest: b.Manifest, Constrain: b.Constrain, Init: b.Init, SiteLogDensity: b.SiteLogDensity}
	out.Manifest.Float = tensor.F64.String()
	out.Manifest.Columns = bundle.ColumnInfos(columns)
	for _, f := range []**tensor.Func{&out.Constrain, &out.Init, &out.SiteLogDensity} {
		if *f, err = adapt(*f); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// retrace traces an f64 program that has the name of f and the names of its results.
func retrace(f *tensor.Func, in []tensor.Param, body func(args []tensor.Value) []tensor.Value) (*tensor.Func, error) {
	return tensor.TraceLike(&tensor.Func{Name: f.Name, Float: tensor.F64, In: in, Out: f.Out}, body)
}
