package local

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/freemem"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/store"
)

// Memory per chain, for its state and live diagnostics, as measured on models of 10 and 89 parameters.
const (
	chainBytes     = 12 << 10
	parameterBytes = 750
)

// freeMemory returns the memory available to a run. Tests replace it.
var freeMemory = freemem.Bytes

// checkMemory returns an error if a gradient, the chains, or the draws of a run without a directory, don't fit in memory.
func checkMemory(p *plan.Plan, run *store.Run) error {
	free := float64(freeMemory())
	chains := float64(p.Config.Chains)
	if need := chains * (chainBytes + parameterBytes*float64(p.Bundle.Manifest.Dimension)); need > free {
		return &plan.InputError{Err: fmt.Errorf("%d chains of this model take about %s of memory, and %s are free: "+
			"use fewer chains, or spread them over a cluster",
			p.Config.Chains, phrase.Bytes(need), phrase.Bytes(free))}
	}
	if need := chains * float64(p.Config.Draws) * float64(run.Schema.RowBytes()); p.Config.Dir == "" && need > free {
		return &plan.InputError{Err: fmt.Errorf("%d × %d draws take %s of memory, and %s are free: store them in a directory, or use fewer",
			p.Config.Chains, p.Config.Draws, phrase.Bytes(need), phrase.Bytes(free))}
	}
	return check.Memory(p, int64(free))
}
