package prepared

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
)

// separateRows moves the sum over the rows out of the model.
func (b *builder) separateRows() error {
	_, err := b.rows()
	var base *model.Reduced
	var cut *reduce.Cut
	if err == nil {
		base, cut, err = b.cutRows()
	}
	if errors.As(err, new(*reduce.Obstacle)) {
		if run, failure := b.inChains(); failure == nil && b.Divided {
			err = fmt.Errorf("its subjects already run in %d parts on the idle cores of each chain's machine", run.Parts)
		}
	}
	if err == nil {
		b.separated, err = base.Outside(cut, min(cut.Rows, pass.ShardRows))
	}
	if b.facts.Separation = (&plan.Separation{Obstacle: err}); err == nil {
		b.facts.Separation = &plan.Separation{
			Rows:        cut.Rows,
			Inputs:      cut.Values.Out[0].Shape[0],
			RestSeconds: b.facts.Loops.Estimate(b.separated.LogDensity).Seconds,
			Splines:     reduce.HasSplines(cut),
		}
	} else if b.facts.OutOfCore && !errors.As(err, new(*reduce.Obstacle)) {
		return err // the rows could not be read, or are invalid
	}
	return nil
}

// cutRows returns a form of the model with its cut. Lookups may let sufficient statistics replace rows that must be shared, as
// in a stored run, and its matrices then stay dense.
func (b *builder) cutRows() (base *model.Reduced, cut *reduce.Cut, err error) {
	if cut, err = b.base.Cut(""); err == nil || !bundle.HasLookups(b.base) || b.given.ShareRows != plan.Yes {
		return b.base, cut, err
	}
	if base, err = b.dense(); err != nil {
		return nil, nil, err
	}
	cut, err = base.Cut("")
	return base, cut, err
}

// dense returns base with products of matrices instead of its lookups.
func (b *builder) dense() (*model.Reduced, error) {
	if !bundle.HasLookups(b.base) {
		return b.base, nil
	}
	target, err := b.targetBundle()
	if err != nil {
		return nil, err
	}
	return b.reduceRows(target)
}

// expandRows replaces the rows by a Taylor expansion, or by a subsample.
func (b *builder) expandRows() error {
	known, err := b.expansion()
	if err != nil {
		return err
	}
	rows, err := b.rows()
	if err != nil {
		return b.kernelError(err)
	}
	x, c := &plan.Expansion{}, &b.Config
	warn := func(drawback error) { x.Drawback = drawback }
	if b.facts.Expansion = x; c.Traits().Likelihood == settings.SubsampledLikelihood {
		sub := &surrogate.Subsample{Blocks: c.Blocks, Proxy: model.Proxy(c.Proxy)}
		if sub.Plate, sub.Size, err = b.subsample(); err != nil {
			return &plan.InputError{Err: message.Errorf("--kernel %s: %w", c.Kernel, err)}
		}
		b.expanded, x.Failure = surrogate.Subsampled(c.Context, b.Engines.Main, b.base, rows, c.Threads(), known, b.explorer.Dominant, sub, warn)
		x.Subsample, x.Blocks = fmt.Sprintf("%s=%d", sub.Plate, sub.Size), sub.Blocks
	} else if rows != nil {
		b.expanded, x.Failure = surrogate.Of(c.Context, b.Engines.Main, b.base, rows, c.Threads(), known, b.explorer.Dominant, warn)
	} else {
		base, err := b.forShards()
		if err != nil {
			return err
		}
		b.expanded, x.Failure = surrogate.Of(c.Context, b.Engines.Main, base, nil, c.Threads(), known, b.explorer.Dominant, warn)
	}
	switch {
	case x.Failure == nil:
		s := b.expanded.Surrogate
		x.ExactRows = len(s.At.ExactRows)
		x.HasMetric = s.At.Covariance != nil
		if x.HasTaylor = s.Expansion != nil; s.Estimate != nil {
			x.Rows = s.Rows
		} else {
			x.Transitions = surrogate.Transitions(b.expanded)
		}
	case b.given.Kernel != plan.KernelAuto:
		return b.kernelError(x.Failure)
	}
	return nil
}

// forShards returns base, unless none of its reductions pays when rows are summed in shards, each of which recomputes the
// lookup table of distinct rows. Its matrices are dense, as the rows in a stored expansion are.
func (b *builder) forShards() (base *model.Reduced, err error) {
	if base, err = b.dense(); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(base.Sums, func(s reduce.Sum) bool { return !s.Left || s.Kinds <= pass.ShardRows/16 }) {
		return base, nil
	}
	return b.Model.Whole(b.Bundle), nil
}

// subsampleOf returns the size of the plate whose likelihood is estimated from a subsample, or 0 if there is none.
func (p *Sampler) subsampleOf() int {
	if s := p.Run.Surrogate; s != nil && s.Estimate != nil && !p.Config.IsVariational() {
		return s.Rows
	}
	return 0
}

// useExpansionMetric makes the expansion's covariance the inverse mass matrix.
func (b *builder) useExpansionMetric() (err error) {
	sites := slices.DeleteFunc(slices.Clone(b.Bundle.Manifest.Sites), func(s model.SiteInfo) bool {
		return !s.IsLatent() || s.UnconstrainedSize == 0
	})
	slices.SortFunc(sites, func(a, b model.SiteInfo) int { return a.Offset - b.Offset })
	var names []string
	for _, s := range sites {
		names = append(names, s.Name)
	}
	b.Reasons["inverse_mass_matrix"] = "it is the covariance of the Taylor expansion and the prior"
	b.Config.InverseMassMatrix.Text, err = json.Marshal(map[string]any{"sites": names, "dense": b.expanded.Surrogate.At.Covariance})
	return err
}

// kernelAdvice returns a warning if the user's kernel can't pay, or a line that suggests hmcecs if that would be much faster
// than the plan's.
func (p *Sampler) kernelAdvice() []string {
	if drawback := p.Drawback(); drawback != "" {
		return []string{drawback}
	}
	if !p.SubsamplingPays() {
		return nil
	}
	return []string{fmt.Sprintf("with %d rows, the kernel %s would be much faster; its draws are approximate", p.Facts.Rows, chain.HMCECS)}
}

// kernelError returns the error for a kernel that cannot separate a model's rows.
func (b *builder) kernelError(err error) error {
	if errors.Is(err, model.ErrSummed) {
		return message.Errorf("--kernel %s: %w (%s): use nuts, which needs no pass over them either",
			b.Config.Kernel, err, strings.Join(b.reductions(b.base), "; "))
	}
	if errors.As(err, new(*reduce.Obstacle)) {
		remedy := "use nuts"
		if b.Model.Rows != nil {
			remedy += ", which needs all rows in memory: use fewer rows, or a larger --memory"
		}
		return message.Errorf("--kernel %s: %w: %s", b.Config.Kernel, err, remedy)
	}
	return message.Errorf("--kernel %s: %w", b.Config.Kernel, err)
}

// subsample returns the plate and subsample size from the settings, or else their defaults.
func (p *Sampler) subsample() (plate string, size int, err error) {
	text := p.Config.Subsample
	if text == "" {
		plate, size, _ = p.defaultSubsample()
		return plate, size, nil
	}
	plate, number, ok := strings.Cut(text, "=")
	if size, err = strconv.Atoi(number); !ok || err != nil || size < 2 {
		return "", 0, message.Errorf("--subsample %s: want PLATE=M, a plate and at least 2 of its rows", text)
	}
	return plate, size, nil
}

// defaultSubsample returns the plate to subsample, the size and the reason. "" and 0 stand for the largest plate and
// the size that package surrogate finds necessary.
func (p *Sampler) defaultSubsample() (plate string, size int, why string) {
	for _, x := range p.Bundle.Manifest.Plates {
		if x.Rows < x.Size {
			return x.Name, x.Rows, "the model requests this subsample"
		}
	}
	return "", 0, "the model requests no subsample, and the largest plate costs the most"
}

// expansion returns the stored expansion of a resumed run, or nil for a new run.
func (p *Sampler) expansion() (*model.Expansion, error) {
	if len(p.Config.Expansion.Text) == 0 {
		return nil, nil
	}
	x := &model.Expansion{}
	if err := json.Unmarshal(p.Config.Expansion.Text, x); err != nil {
		return nil, fmt.Errorf("%s: %w", store.ExpansionFile, err)
	}
	return x, nil
}

// keepExpansion adds the run's expansion, if it has one, to the files in its directory, so that a resumed run uses the
// same one.
func (p *Sampler) keepExpansion(inputs []store.Input, copies []store.Copy) ([]store.Input, []store.Copy, error) {
	s := p.Run.Surrogate
	if s == nil || p.Form == plan.Minibatches {
		return inputs, copies, nil
	}
	text, err := json.Marshal(s.At)
	if err != nil {
		return nil, nil, fmt.Errorf("the expansion of the rows: %w", err)
	}
	inputs, copies = modeldata.Keep(inputs, copies, "expansion", store.ExpansionFile, plan.Document{Text: text})
	return inputs, copies, nil
}

// separatedRows returns explore.Target.Separated.
func (b *builder) separatedRows() (*model.Reduced, shards.Table, error) {
	table, err := b.rows()
	if err == nil && b.separated == nil {
		err = b.separateRows()
	}
	if err != nil {
		return nil, nil, err
	}
	return b.separated, table, b.facts.Separation.Obstacle
}
