package chain

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// composing are the kernels that can take turns with others.
func composing() []string {
	return settings.KernelsWhere(func(k settings.KernelTraits) bool { return k.Gibbs })
}

// checkBlocks returns an error for what is wrong with the setting Gibbs whatever the model is.
func (c Config) checkBlocks() error {
	blocks, err := settings.ParseBlocks(c.Gibbs)
	if err != nil {
		return fmt.Errorf("gibbs: %w", err)
	}
	if len(blocks) > 0 && !c.Kernel.Traits().Gibbs {
		return fmt.Errorf("gibbs: %s takes no turns with other kernels (want one of %s)", c.Kernel, strings.Join(composing(), ", "))
	}
	legal := settings.KernelsWhere(func(k settings.KernelTraits) bool { return k.Gibbs && !k.MovesDiscrete })
	legal = append(legal, settings.Discrete, settings.Own)
	for _, b := range blocks {
		if settings.TraitsOf(b.Kernel).MovesDiscrete {
			return fmt.Errorf("gibbs: %s moves the discrete sites together with those of the *: write 'gibbs(%[1]s: *, …)', and name the kernels of the others", b.Kernel)
		}
		if !slices.Contains(legal, b.Kernel) {
			return fmt.Errorf("gibbs: %q is no kernel of a block (want one of %s)", b.Kernel, strings.Join(legal, ", "))
		}
		if r, err := Kernel(b.Kernel).find(); err == nil && r.name != c.Kernel {
			if err := r.check(c.Kernels); err != nil {
				return err
			}
		}
	}
	return kernels.Discrete{Proposal: c.DiscreteProposal}.Validate()
}

// Proposals returns the words of the setting DiscreteProposal.
func Proposals() []string { return kernels.Proposals() }

// GibbsOf returns kernels that take turns, each on the terms of the log density that its sites reach.
func GibbsOf(main kernels.AnyKernel, blocks []kernels.Block, b *bundle.Bundle) (g kernels.Gibbs, err error) {
	g = kernels.Gibbs{Main: main, Blocks: blocks}
	for i := range blocks {
		own, _, err := bundle.Split(b.LogDensity, kernels.BlockMask(b.Manifest.Dimension, blocks[i]))
		if err != nil {
			return g, err
		}
		blocks[i].Reached = bundle.Target{LogDensity: own}
	}
	moves := kernels.BlockMask(b.Manifest.Dimension, blocks...)
	for i := range moves {
		moves[i] = !moves[i]
	}
	own, rest, err := bundle.Split(b.LogDensity, moves)
	g.Reached, g.Rest = bundle.Target{LogDensity: own}, bundle.Target{LogDensity: rest}
	return g, err
}

// Fits returns an error where the configured kernels can't sample a model.
func (c Config) Fits(b *bundle.Bundle) error {
	blocks, err := c.GibbsBlocks(b)
	if err != nil {
		return err
	}
	if len(blocks) > 0 && c.SpreadOver(b.Manifest.Dimension) > 0 {
		return errors.New("--spread-replicas: kernels that take turns (Gibbs) have their replicas in the chains: leave it out")
	}
	rest := kernels.Block{Spans: kernels.RemainingSpans(b.Manifest.Dimension, blocks...)}
	if c.Kernel.Traits().Population && len(blocks) > 0 && rest.Size() == 0 {
		return fmt.Errorf("gibbs: other kernels have all sites, and none is left for %s: leave it out", c.Kernel)
	}
	return c.enough(c.Kernel, rest)
}

// enough returns an error where a kernel has too few walkers for what it moves.
func (c Config) enough(k Kernel, moves kernels.Block) error {
	if !k.Traits().Has("walkers") {
		return nil
	}
	return kernels.Walkers(c.Walkers).Check(moves.Size())
}

// inTurns returns the Gibbs of a main kernel and its blocks.
func inTurns[S kernels.Located](t *tracer, k kernels.Kernel[kernels.Params, S, kernels.Info], blocks []kernels.Block) (kernels.Gibbs, error) {
	main, spare := kernels.AsGibbsBlock[S], 0
	for _, b := range blocks {
		spare += b.Size()
	}
	if traits := t.cfg.Kernel.Traits(); t.cfg.OwnElements && !traits.MovesDiscrete && spare > traits.GibbsPadding {
		main = kernels.AsGibbsMain
	}
	return GibbsOf(main(k, kernels.RemainingSpans(t.bundle.Manifest.Dimension, blocks...)), blocks, t.bundle)
}

// GibbsBlocks returns the kernels that take turns with the configured one in a model: that of the discrete sites that chains draw, and those of the
// setting Gibbs. The error says what doesn't fit the model.
func (c Config) GibbsBlocks(b *bundle.Bundle) ([]kernels.Block, error) {
	var out []kernels.Block
	m := &b.Manifest
	if k, spans, names := c.discrete(m); len(names) > 0 {
		if !c.Kernel.Traits().Gibbs {
			return nil, fmt.Errorf("--kernel %s can't draw discrete sites (%s), and these aren't summed out: want one of %s", c.Kernel, phrase.Names(names), strings.Join(composing(), ", "))
		}
		out = append(out, kernels.Block{Kernel: kernels.Erase(k), Spans: spans, TargetAcceptanceRate: 1})
	}
	asked, err := settings.ParseBlocks(c.Gibbs)
	if err != nil {
		return nil, err
	}
	for _, a := range asked {
		spans, err := spansOf(m, a)
		if err != nil {
			return nil, fmt.Errorf("gibbs: %w", err)
		}
		if a.Kernel == settings.Discrete || len(spans) == 0 {
			continue
		}
		if a.Kernel == settings.Own {
			if b.Conditionals == nil {
				return nil, fmt.Errorf("gibbs: only a model in Go can have draws of its own: give %s another kernel", phrase.Names(a.Sites))
			}
			for i := range spans { // each is drawn given the others
				out = append(out, kernels.Block{Kernel: kernels.Erase(kernels.ExactConditional{Draw: b.Conditionals}), Spans: spans[i : i+1], TargetAcceptanceRate: 1})
			}
			continue
		}
		r, err := Kernel(a.Kernel).find()
		if err != nil {
			return nil, err
		}
		target := cmp.Or(r.name.TargetAcceptanceRate(), 1)
		if target >= settings.StandardTargetAcceptance { // who asks for shorter steps means all trajectories
			target = max(target, c.TargetAcceptanceRate)
		}
		out = append(out, kernels.Block{Kernel: r.part(c.Kernels), Spans: spans, TargetAcceptanceRate: target})
		if err := c.enough(r.name, out[len(out)-1]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// discrete returns the kernel of all discrete sites that have a part of the position and no draws of their own; these parts; and their names.
func (c Config) discrete(m *bundle.Manifest) (k kernels.Discrete, spans []kernels.Span, names []string) {
	k.Proposal = c.DiscreteProposal
	for _, s := range m.Sites {
		if n := s.UnconstrainedSize; s.Drawn && n > 0 && !slices.Contains(c.Owned(), s.Name) {
			names, spans = append(names, s.Name), append(spans, kernels.Span{Offset: s.Offset, Size: n})
			k.Sites = append(k.Sites, n)
			k.Lowest, k.Values = append(k.Lowest, slices.Repeat([]int{s.Lowest}, n)...), append(k.Values, slices.Repeat([]int{s.Values}, n)...)
		}
	}
	return k, spans, names
}

// spansOf returns the parts of the position that the sites of a block have.
func spansOf(m *bundle.Manifest, b settings.Block) (spans []kernels.Span, err error) {
	var latent []string
	for _, s := range m.Sites {
		if s.IsLatent() || s.Kind == bundle.Discrete {
			latent = append(latent, s.Name)
		}
	}
	for _, name := range b.Sites {
		switch s := m.Site(name); {
		case !slices.Contains(latent, name):
			return nil, fmt.Errorf("%q is no latent site (latent: %s)", name, strings.Join(latent, ", "))
		case b.Kernel == settings.Discrete && !s.Drawn:
			return nil, fmt.Errorf("site %q is no whole number that chains can draw: give it another kernel than %s, or leave it out", name, b.Kernel)
		case b.Kernel != settings.Discrete && b.Kernel != settings.Own && (s.Drawn || s.Kind == bundle.Discrete):
			return nil, fmt.Errorf("site %q is discrete, and %s moves real numbers: write '%s: %[1]s', or leave it out", name, b.Kernel, settings.Discrete)
		case s.UnconstrainedSize > 0:
			spans = append(spans, kernels.Span{Offset: s.Offset, Size: s.UnconstrainedSize})
		}
	}
	return spans, nil
}

// siteLengths returns those of the sites' parts of the position, in its order; nil where the manifest doesn't tell them.
func siteLengths(m *bundle.Manifest) (lengths []int) {
	at := 0
	for _, s := range m.Sites {
		if s.UnconstrainedSize > 0 && s.Offset == at {
			lengths, at = append(lengths, s.UnconstrainedSize), at+s.UnconstrainedSize
		}
	}
	if at != m.Dimension {
		return nil
	}
	return lengths
}
