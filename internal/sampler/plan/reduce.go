package plan

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// helpsSharded reports whether a reduction still pays if rows are summed in shards, each of which recomputes the lookup
// table of distinct rows.
func helpsSharded(s reduce.Sum) bool { return !s.Left || s.Kinds <= chain.ShardRows/16 }

// chooseLikelihood sets Run: the model's bundle, or a form that reads fewer rows.
func (p *Plan) chooseLikelihood() (err error) {
	if p.Model.BlackBox() != nil {
		return p.useBlackBox()
	}
	b, err := p.targetBundle()
	if err != nil {
		return err
	}
	if p.Run = p.Model.Whole(b); len(chain.Subsampled(b)) > 0 {
		p.Config.ShareRows = No
		return nil
	}
	likelihood := p.Config.Traits().Likelihood
	if p.Config.Reduce && p.Model.Rows == nil && likelihood != settings.SubsampledLikelihood { // subsampling needs the original rows
		if err := chain.Guard(func() (err error) {
			p.Run, err = p.Model.Reduce(b)
			return err
		}); err != nil {
			return message.Errorf("%w; --no-reduce disables sufficient statistics", err)
		}
	}
	if likelihood == settings.SurrogateLikelihood && !slices.ContainsFunc(p.Run.Sums, helpsSharded) {
		p.Run = p.Model.Whole(p.Bundle)
	}
	// The fit of a transport map needs the arranged rows before they may be shared, and the chains may need them again.
	arranged := sync.OnceValues(p.arrangedRun)
	fitted, err := p.chooseMap(arranged)
	switch {
	case err != nil:
	case len(p.Config.Transport.Text) > 0:
		if err = p.arrangeRows(arranged); err == nil {
			err = p.transport()
		}
	case p.fetches():
		err = p.useFetching()
	case likelihood == settings.SurrogateLikelihood:
		err = p.useSurrogate()
	case likelihood == settings.SubsampledLikelihood:
		err = p.useSubsample()
	default:
		if err = p.shareRows(); err == nil && p.Config.ShareRows == No {
			err = p.arrangeRows(arranged)
		}
	}
	if err == nil && fitted != nil {
		if p.Run, err = fitted.Apply(p.Run); err != nil && p.Config.stored {
			err = fmt.Errorf("the model has changed since: the run's transport map does not fit it: %w", err)
		}
	}
	if err != nil {
		return err
	}
	if p.Run.Bundle == p.Bundle {
		return nil
	}
	inits := map[*tensor.Func]*tensor.Func{p.Bundle.Init: p.Run.Init}
	for i := range p.Starts {
		init := p.Starts[i].Init
		if inits[init] == nil {
			if inits[init], err = p.Run.Take(init); err != nil {
				return err
			}
		}
		p.Starts[i].Init = inits[init]
	}
	return nil
}

// arrangeRows sorts and splits the rows that the chains read themselves. Like shareRows, it must depend only on the job.
// Gibbs blocks are left alone, because their own sufficient statistics need each sum in one piece.
func (p *Plan) arrangeRows(arranged func() (*model.Reduced, error)) error {
	run, err := arranged()
	p.arranged, p.Run = run != p.Run, run
	return err
}

// arrangedRun returns what arrangeRows makes of p.Run.
func (p *Plan) arrangedRun() (run *model.Reduced, err error) {
	if !p.Config.Reduce || p.Model.Rows != nil || p.usesGibbs() {
		return p.Run, nil
	}
	if err := chain.Guard(func() (err error) {
		run, err = p.Run.Arrange()
		return err
	}); err != nil {
		return nil, message.Errorf("%w; --no-reduce leaves the rows as they are", err)
	}
	return run, nil
}

// tryBlockSums finds out whether Gibbs blocks have sufficient statistics, if that is left to drey. They are accumulated
// in the model's precision, so only f64 is accurate enough.
func (p *Plan) tryBlockSums() error {
	c := &p.Config
	if c.BlockSums != "" || !c.Reduce || c.IsVariational() || !p.usesGibbs() || p.Model.Precision() != model.F64 {
		return nil
	}
	err := chain.Guard(func() (err error) {
		p.hasBlockSums, err = c.chain(0).HasBlockSums(p.Run)
		return err
	})
	if err != nil {
		return message.Errorf("%w; --block-sums no disables sufficient statistics for Gibbs blocks", err)
	}
	return nil
}

// Reductions describes what the chains read instead of the rows, one line per set of rows.
func (p *Plan) Reductions() (lines []string) {
	for _, s := range p.Run.Sums { // two outcomes of the same rows share a line
		if line := p.reduction(s); !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

func (p *Plan) reduction(s reduce.Sum) string {
	rows := fmt.Sprintf("%d rows", s.Rows)
	for _, site := range p.Bundle.Manifest.Sites {
		if site.Kind == model.Observed && len(site.Shape) > 0 && (site.Shape[0] == s.Rows || tensor.NumElements(site.Shape) == s.Rows) {
			rows = fmt.Sprintf("%s: %s", site.Dims[0], rows)
			break
		}
	}
	var by []string
	for _, param := range s.By {
		by = append(by, p.Model.Columns[param-1].Name)
	}
	switch {
	case s.Left:
		return fmt.Sprintf("%s, costly functions for %d distinct rows", rows, s.Kinds)
	case s.Kinds > 0:
		return fmt.Sprintf("%s → %d distinct rows", rows, s.Kinds)
	case len(by) > 0 && s.Groups == 1:
		return fmt.Sprintf("%s → sufficient statistics for 1 group by %s", rows, strings.Join(by, " and "))
	case len(by) > 0:
		return fmt.Sprintf("%s → sufficient statistics for %d groups by %s", rows, s.Groups, strings.Join(by, " and "))
	}
	return rows + " → sufficient statistics"
}
