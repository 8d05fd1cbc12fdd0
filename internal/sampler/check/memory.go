package check

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Memory returns an error if one gradient of a plan needs more than the given bytes of free memory. It allocates none
// of them. A plan for a GPU or TPU always passes, because its arrays are on the device.
func Memory(p *prepared.Sampler, free int64) error {
	if engines.Of(p.Engines.Main).Device {
		return nil
	}
	need, largest := compiled.PeakBytes(p.Run.Bundle.LogDensity.Body)
	if need <= float64(free) {
		return nil
	}
	return &plan.InputError{Err: fmt.Errorf("one gradient of this model takes at least %s of memory, and %s are free: "+
		"its largest array is %s, from %s", phrase.Bytes(need), phrase.Bytes(free), tensor.FormatShape(largest.DType(), largest.Shape()), compiled.Maker(largest).Op)}
}

// SamplerBytes returns the memory that the default engine has planned for a compiled sampler on so many threads. It is
// 0 for other engines.
func SamplerBytes(p *prepared.Sampler, program *chain.Program, threads int) int64 {
	if !engines.Of(p.Engines.Main).Host {
		return 0
	}
	f, batch := program.Footprint(), max(1, p.Chain.Batch)
	states := int64(batch) * f.Chain
	if p.Config.Chains <= batch {
		return program.SingleBatchBytes() + states
	}
	return f.Shared + int64(threads)*(f.Worker+states)
}

// SamplerMemory returns an error if SamplerBytes exceeds the free memory, which available reports as freemem.For does.
func SamplerMemory(p *prepared.Sampler, program *chain.Program, threads int, available func(need int64) int64) error {
	need := SamplerBytes(p, program, threads)
	free := available(need)
	if need <= free {
		return nil
	}
	fit := threads - 1
	for fit > 0 && SamplerBytes(p, program, fit) > free {
		fit--
	}
	on, remedy := "", "make its arrays smaller, or use a machine with more memory"
	if threads > 1 {
		on = fmt.Sprintf(" on %d threads (%s on one)", threads, phrase.Bytes(SamplerBytes(p, program, 1)))
	}
	switch {
	case fit > 0 && p.Config.Workers > 0:
		remedy = fmt.Sprintf("run fewer chains at once with drey.Workers(%d)", fit)
	case fit > 0:
		remedy = fmt.Sprintf("run fewer chains at once by setting GOMAXPROCS=%d", fit)
	case p.Chain.Batch > 1:
		remedy = "use a smaller batch of chains, " + remedy
	}
	return &plan.InputError{Err: fmt.Errorf("sampling this model takes %s of memory%s, and %s are free: %s",
		phrase.Bytes(need), on, phrase.Bytes(free), remedy)}
}
