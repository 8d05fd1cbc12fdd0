package check

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Memory returns an error if one gradient of a plan needs more than the given bytes of free memory. It allocates none
// of them. A plan for a GPU or TPU always passes, because its arrays are on the device.
func Memory(p *plan.Plan, free int64) error {
	if platform, xla := engines.XLAPlatform(p.Engine.Name()); xla && platform != "cpu" {
		return nil
	}
	need, largest := compiled.PeakBytes(p.Run.Bundle.LogDensity.Body)
	if need <= float64(free) {
		return nil
	}
	return &plan.InputError{Err: fmt.Errorf("one gradient of this model takes at least %s of memory, and %s are free: "+
		"its largest array is %s, from %s", phrase.Bytes(need), phrase.Bytes(free), tensor.FormatShape(largest.DType(), largest.Shape()), compiled.Maker(largest).Op)}
}
