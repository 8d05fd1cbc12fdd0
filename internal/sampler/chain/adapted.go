package chain

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// Adapted is a chain's position and what its warmup has adapted, in the coordinates in which it moves. The inverse mass
// matrix is F·Fᵀ, with F = Factor·(I + Σ Stretches[k]·Directions[k]·Directions[k]ᵀ).
type Adapted struct {
	Position   []float64 // with placeholders for the elements of Gibbs blocks
	StepSize   float64
	Factor     []float64   // a diagonal, or D² elements in row-major order
	Directions [][]float64 // orthonormal
	Stretches  []float64
}

// CheckpointReader reads the checkpoints of a run without compiling its programs.
type CheckpointReader struct{ p *Program }

// NewCheckpointReader returns the reader for the run of Compile with this bundle and configuration.
func NewCheckpointReader(b *bundle.Bundle, cfg Config) (CheckpointReader, error) {
	t, err := newTracer(b, cfg, len(b.Manifest.Columns), 1, false)
	if err != nil {
		return CheckpointReader{}, err
	}
	k, err := t.kernel()
	if err != nil {
		return CheckpointReader{}, err
	}
	if k.layout.stepSize < 0 || k.layout.factor < 0 {
		return CheckpointReader{}, fmt.Errorf("the kernel %s has no step size and mass matrix", cfg.Kernel)
	}
	return CheckpointReader{&Program{cfg: cfg, bundle: b, layout: k.layout, windows: k.windows}}, nil
}

// Adapted reads a chain's checkpoint from after warmup. last is the final decision of pooled warmup; it may be nil unless
// the checkpoint omits its matrices.
func (r CheckpointReader) Adapted(index int, version uint32, checkpoint []byte, last *adapt.Decision) (Adapted, error) {
	p, l := r.p, r.p.layout
	c := p.NewChain(index, Start{})
	if err := c.RestoreState(version, checkpoint); err != nil {
		return Adapted{}, err
	}
	if !c.Warm() {
		return Adapted{}, fmt.Errorf("chain %d has not finished its warmup", index)
	}
	if len(c.decided.missing) > 0 {
		if last == nil {
			return Adapted{}, errors.New("only the cluster's coordinator has the mass matrix")
		}
		if err := c.RestoreDecision(last); err != nil {
			return Adapted{}, err
		}
	}
	a := Adapted{
		Position: p.floats(c, l.position),
		StepSize: p.floats(c, l.stepSize)[0],
		Factor:   p.floats(c, l.factor),
	}
	if l.full >= 0 && c.part(l.full)[0] != 0 {
		a.Factor = p.floats(c, l.fullFactor)
	}
	if l.directions >= 0 {
		rank := int(c.number(l.directions))
		a.Stretches = p.floats(c, l.stretch)[:rank]
		a.Directions = slices.Collect(slices.Chunk(p.floats(c, l.vectors)[:rank*l.dimension], l.dimension))
	}
	return a, nil
}
