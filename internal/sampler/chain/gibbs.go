package chain

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// gibbsKernels returns the kernels that can be part of a Gibbs composition.
func gibbsKernels() []string {
	return settings.KernelsWhere(func(k settings.KernelTraits) bool { return k.Gibbs })
}

// checkBlocks validates the setting Gibbs, as far as that is possible without the model.
func (c Config) checkBlocks() error {
	blocks, err := settings.ParseBlocks(c.Gibbs)
	if err != nil {
		return fmt.Errorf("gibbs: %w", err)
	}
	if len(blocks) > 0 && !c.Kernel.Traits().Gibbs {
		return fmt.Errorf("gibbs: %s cannot be composed with other kernels (want one of %s)", c.Kernel, strings.Join(gibbsKernels(), ", "))
	}
	legal := settings.BlockKernels()
	for _, b := range blocks {
		if b.Traits().MovesDiscrete {
			return fmt.Errorf("gibbs: %s updates the discrete sites together with those of the *: write 'gibbs(%[1]s: *, …)', and name the kernels of the others", b.Kernel)
		}
		if !slices.Contains(legal, b.Kernel) {
			return fmt.Errorf("gibbs: %q is not a kernel for a block (want one of %s)", b.Kernel, strings.Join(legal, ", "))
		}
		if r, err := Kernel(b.Kernel).find(); err == nil && r.name != c.Kernel {
			if err := r.check(c.Kernels); err != nil {
				return err
			}
		}
	}
	return kernels.Discrete{Proposal: c.DiscreteProposal}.Validate()
}

// Proposals returns the valid values of the setting DiscreteProposal.
func Proposals() []string { return kernels.Proposals() }

// NewGibbs composes kernels, giving each only the terms of the log density that depend on its sites.
func NewGibbs(main kernels.AnyKernel, blocks []kernels.Block, b *bundle.Bundle) (g kernels.Gibbs, err error) {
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

// CheckModel returns an error if the configured kernels cannot sample a model.
func (c Config) CheckModel(b *bundle.Bundle) error {
	blocks, err := c.GibbsBlocks(b)
	if err != nil {
		return err
	}
	if len(blocks) > 0 && c.ConcurrentReplicas(b.Manifest.Dimension) > 0 {
		return message.New("--spread-replicas: a Gibbs composition keeps its replicas in the chains: remove the flag")
	}
	rest := kernels.Block{Spans: kernels.RemainingSpans(b.Manifest.Dimension, blocks...)}
	if c.Kernel.Traits().Population && len(blocks) > 0 && rest.Size() == 0 {
		return fmt.Errorf("gibbs: the other blocks cover all sites, so none is left for %s: remove it", c.Kernel)
	}
	return c.checkWalkers(c.Kernel, rest)
}

// checkWalkers returns an error if a kernel has too few walkers for the elements that it updates.
func (c Config) checkWalkers(k Kernel, moves kernels.Block) error {
	if !k.Traits().Has("walkers") {
		return nil
	}
	return kernels.Walkers(c.Walkers).Check(moves.Size())
}

// composeGibbs composes a main kernel with its blocks.
func composeGibbs(t *tracer, k erasedKernel, blocks []kernels.Block) (kernels.Gibbs, error) {
	main, spare := kernels.AsGibbsBlock[kernels.Located], 0
	for _, b := range blocks {
		spare += b.Size()
	}
	if traits := t.cfg.Kernel.Traits(); t.cfg.OwnElements && !traits.MovesDiscrete && spare > traits.GibbsPadding {
		main = kernels.AsGibbsMain
	}
	return NewGibbs(main(k, kernels.RemainingSpans(t.bundle.Manifest.Dimension, blocks...)), blocks, t.bundle)
}

// GibbsBlocks returns the blocks that alternate with the configured kernel: one for the sampled discrete sites, then
// those of the setting Gibbs. It returns an error if they do not suit the model.
func (c Config) GibbsBlocks(b *bundle.Bundle) ([]kernels.Block, error) {
	var out []kernels.Block
	m := &b.Manifest
	if k, spans, names := c.discrete(m); len(names) > 0 {
		if !c.Kernel.Traits().Gibbs {
			return nil, message.Errorf("--kernel %s can't sample discrete sites (%s), and these are not marginalised: want one of %s", c.Kernel, phrase.Names(names), strings.Join(gibbsKernels(), ", "))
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
		if a.Traits().OnlyDiscrete || len(spans) == 0 {
			continue
		}
		target, _ := a.TargetAccept(c.TargetAccept)
		if a.Traits().ExactConditional {
			if b.Conditionals == nil {
				return nil, fmt.Errorf("gibbs: the model has no conditionals of its own: give %s another kernel", phrase.Names(a.Sites))
			}
			sitesPerDraw := 1 // each site is drawn given the others
			if len(m.JointConditional) > 0 {
				sitesPerDraw = len(m.JointConditional)
			}
			if len(spans) < sitesPerDraw {
				return nil, fmt.Errorf("gibbs: the model draws %s together: name them in one block", phrase.Names(m.JointConditional))
			}
			for drawn := range slices.Chunk(spans, sitesPerDraw) {
				out = append(out, kernels.Block{Kernel: kernels.Erase(kernels.ExactConditional{Draw: b.Conditionals}), Spans: drawn, TargetAcceptanceRate: target})
			}
			continue
		}
		r, err := Kernel(a.Kernel).find()
		if err != nil {
			return nil, err
		}
		out = append(out, kernels.Block{Kernel: r.part(c.Kernels), Spans: spans, TargetAcceptanceRate: target})
		if err := c.checkWalkers(r.name, out[len(out)-1]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// discrete returns the kernel for all sampled discrete sites that have no conditional of their own, with their spans
// and names.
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

// spansOf returns the spans of the position that a block's sites occupy.
func spansOf(m *bundle.Manifest, b settings.Block) (spans []kernels.Span, err error) {
	var latent []string
	for _, s := range m.Sites {
		if s.IsLatent() || s.Kind == bundle.Discrete {
			latent = append(latent, s.Name)
		}
	}
	for _, given := range b.Sites {
		name := given
		if m.Site(given) == nil {
			name = settings.SiteOfElement(given)
		}
		switch s := m.Site(name); {
		case !slices.Contains(latent, name):
			return nil, fmt.Errorf("%q is not a latent site (latent: %s)", name, strings.Join(latent, ", "))
		case b.Traits().OnlyDiscrete && !s.Drawn:
			return nil, fmt.Errorf("site %q is not an integer that chains can sample: give it a kernel other than %s, or remove it", name, b.Kernel)
		case !b.Traits().SamplesDiscrete && (s.Drawn || s.Kind == bundle.Discrete):
			return nil, fmt.Errorf("site %q is discrete, but %s updates continuous sites: write '%s: %[1]s', or remove it", name, b.Kernel, settings.Discrete)
		case name != given:
			span, err := elementSpan(s, given, b)
			if err != nil {
				return nil, err
			}
			spans = append(spans, span)
		case s.UnconstrainedSize > 0:
			spans = append(spans, kernels.Span{Offset: s.Offset, Size: s.UnconstrainedSize})
		}
	}
	return spans, nil
}

// elementSpan returns the span of one element of a site, as in x[3]. A matrix is counted row by row.
func elementSpan(s *bundle.SiteInfo, element string, b settings.Block) (kernels.Span, error) {
	first, size := 0, 1
	if s.FromOne {
		first = 1
	}
	for _, n := range s.Shape {
		size *= n
	}
	text := strings.TrimSuffix(element[len(s.Name)+1:], "]")
	switch i, err := strconv.Atoi(text); {
	case b.Traits().SamplesDiscrete || b.Traits().ExactConditional || size != s.UnconstrainedSize:
		return kernels.Span{}, fmt.Errorf("%s cannot update %s without the rest of its site: name %s", b.Kernel, element, s.Name)
	case err != nil || text != strconv.Itoa(i) || i < first || i >= first+size:
		return kernels.Span{}, fmt.Errorf("%s: want an index from %d to %d", element, first, first+size-1)
	default:
		return kernels.Span{Offset: s.Offset + i - first, Size: 1}, nil
	}
}

// siteLengths returns the unconstrained size of each site, in position order, or nil if the sites do not tile the
// position.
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
