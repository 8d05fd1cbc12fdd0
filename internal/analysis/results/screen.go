package results

import (
	"cmp"
	"context"
	"math"
	"runtime"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
)

// A screened summary ranks only those derived values on which its warnings, its verdict or its least ESS can depend. The
// others hold the bounds of diag.Workspace.Screen, which pass every threshold.

// Screened is Brief for a table that shows few of the rows. Its warnings, verdict and MinESS are those of Brief, but derived
// values that are clearly sound are Parameter.Screened. Describe needs d to be open.
func Screened(d Draws, prob float64) (*Summary, error) { return summarise(d, prob, screened) }

// screenedSites returns the names of the sites that may be screened.
func (s *Summary) screenedSites() map[string]bool {
	if s.Superchains > 0 || s.Subsampling != nil { // the screen bounds neither nested R-hat nor Parameter.Shift
		return nil
	}
	var auxiliary []string
	for _, site := range s.Run.Schema.Sites {
		if site.Kind == store.Auxiliary {
			auxiliary = append(auxiliary, site.Name)
		}
	}
	names := map[string]bool{}
	for _, site := range s.Run.Schema.Sites {
		// A reparameterised site is stored as deterministic, but is a sampled parameter: x is sampled as x_base, for example.
		standsIn := func(name string) bool { return strings.HasPrefix(name, site.Name+"_") }
		_, isContrast := s.Run.ReferenceLevels[site.Name]
		names[site.Name] = site.Kind == store.Deterministic && !isContrast && !slices.ContainsFunc(auxiliary, standsIn)
	}
	return names
}

// screen reports whether the draws pass the screen, and if so gives the parameter its bounds.
func (p *Parameter) screen(w *diag.Workspace, draws [][]float64, diverged divergenceStarts) bool {
	b, passes := w.Screen(draws)
	nearConstant := b.SD <= p.rounding*math.Abs(b.Mean)
	if !passes || nearConstant || w.MayGather(diverged.in(draws)) {
		return false
	}
	nan := math.NaN()
	p.Summary = diag.Summary{
		Mean: b.Mean, SD: b.SD, RHat: b.RHat, ESSBulk: b.ESSBulk, ESSTail: b.ESSTail,
		Median: nan, QLow: nan, QHigh: nan, HPDILow: nan, HPDIHigh: nan, MCSEMean: nan, MCSESD: nan,
	}
	p.Screened, p.rhatBounds = true, [2]float64{b.RHatLow, b.RHatHigh}
	return true
}

// settle describes the screened parameters on which the figures of the whole run depend.
func (s *Summary) settle() error {
	for _, figure := range []func(*Parameter) float64{
		func(p *Parameter) float64 { return p.ESSBulk },
		func(p *Parameter) float64 { return p.ESSTail },
		func(p *Parameter) float64 { return -p.RHat },
	} {
		if err := s.describeLeast(figure); err != nil {
			return err
		}
	}
	// The threshold of R-hat comes from the upper decile of all R-hats.
	rest := s.screenedParameters()
	slices.SortStableFunc(rest, func(a, b *Parameter) int { return cmp.Compare(b.rhatBounds[1], a.rhatBounds[1]) })
	for some := range slices.Chunk(rest, 1+len(s.Parameters)/8) {
		if !s.thresholdMatters() {
			break
		}
		if err := s.Describe(some); err != nil {
			return err
		}
	}
	return nil
}

// describeLeast describes screened parameters until none has a figure below all that are exact. Rounds that double in size
// get there soon, and read the files seldom. The first is made in any case, since a figure may be only an estimate.
func (s *Summary) describeLeast(figure func(*Parameter) float64) error {
	rest := slices.DeleteFunc(s.screenedParameters(), func(p *Parameter) bool { return math.IsNaN(figure(p)) })
	slices.SortStableFunc(rest, func(a, b *Parameter) int { return cmp.Compare(figure(a), figure(b)) })
	for round := 8; len(rest) > 0; round *= 2 {
		some := rest[:min(round, len(rest))]
		if err := s.Describe(some); err != nil {
			return err
		}
		rest = rest[len(some):]
		settles := func(p Parameter) bool {
			return !p.Screened && p.Kind != store.Auxiliary && p.SD != 0 && figure(&p) <= figure(rest[0])
		}
		if len(rest) > 0 && slices.ContainsFunc(s.Parameters, settles) {
			break
		}
	}
	return nil
}

func (s *Summary) screenedParameters() (all []*Parameter) {
	for i := range s.Parameters {
		if s.Parameters[i].Screened {
			all = append(all, &s.Parameters[i])
		}
	}
	return all
}

// thresholdMatters reports whether some R-hat lies between the thresholds that the lower and the upper bounds give. Bounds
// are at most diag.MaxRHat, and so the threshold does not fall as they rise.
func (s *Summary) thresholdMatters() bool {
	threshold := func(side int) float64 {
		e := s.Evidence()
		for i := range s.Parameters {
			if p := &s.Parameters[i]; p.Screened {
				e.Columns[i].RHat = p.rhatBounds[side]
			}
		}
		return e.RHatThreshold()
	}
	least, most := threshold(0), threshold(1)
	return slices.ContainsFunc(s.Parameters, func(p Parameter) bool { return p.RHat > least && p.RHat <= most })
}

// Describe gives those of some parameters of s that are Screened the figures that Brief has.
func (s *Summary) Describe(some []*Parameter) error {
	some = slices.DeleteFunc(slices.Clone(some), func(p *Parameter) bool { return !p.Screened })
	if len(some) == 0 {
		return nil
	}
	size, cores := s.Run.Settings.Chains*s.Draws, runtime.GOMAXPROCS(0)
	spaces, done := workspaces(size, s.Columns(), true)
	defer done()
	for batch := range slices.Chunk(some, max(cores, verdict.MinHeldBytes/(8*size))) {
		elements := make([]store.Element, len(batch))
		for i, p := range batch {
			elements[i] = store.Element{Site: p.Site, Index: p.index}
		}
		draws, err := s.source.Elements(context.Background(), store.Sampling, s.Draws, elements)
		if err != nil {
			return err
		}
		err = concurrent.For(cores, len(batch), func(worker, i int) error {
			batch[i].describe(&spaces[worker], draws[i], s.Prob, s.diverged)
			batch[i].Screened = false
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
