// Package bundle represents a model as tensor programs and a manifest that describes them. It also specialises these
// programs to the data, for example with sufficient statistics or subsampling, and defines the target density that
// kernels sample. A Bundle is all that chains, workers and program files need of a model.
//
// This package is part of drey's implementation, and not meant for users.
package bundle
