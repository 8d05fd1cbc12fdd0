package bundle

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Precision says in which floats a model computes.
type Precision string

// The precisions.
const (
	F64 Precision = "f64" // the default
	F32 Precision = "f32" // everything, energies and accept decisions too: for models without long sums
	// Mixed: what runs over the rows of the data in f32; sums over rows, positions, momenta, energies, accept decisions and
	// the metric in f64. Package tensor/mixed has the rule. A model without an axis of more than mixed.LongAxis elements
	// computes as in F64.
	Mixed Precision = "mixed"
)

// Precisions returns the names of all precisions.
func Precisions() []string { return []string{string(F64), string(F32), string(Mixed)} }

// Validate returns an error for an unknown precision.
func (p Precision) Validate() error {
	if !slices.Contains(Precisions(), string(p)) {
		return fmt.Errorf("unknown precision %q (want %s)", p, strings.Join(Precisions(), ", "))
	}
	return nil
}

// Float returns the float type that New takes for the precision: F32 for F32, else F64.
func (p Precision) Float() tensor.DType {
	if p == F32 {
		return tensor.F32
	}
	return tensor.F64
}
