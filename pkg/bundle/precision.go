package bundle

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Precision selects the floating-point types in which a model computes.
type Precision string

// The precisions.
const (
	F64 Precision = "f64" // the default
	F32 Precision = "f32" // everything, including energies and accept decisions; for models without long sums
	// Mixed computes per-row operations in f32, and sums over rows, positions, momenta, energies, accept decisions and
	// the metric in f64. Package compiler/mixed defines the rule. A model with no axis longer than mixed.LongAxis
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
