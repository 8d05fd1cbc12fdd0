package results

import (
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
)

// The parts of a Summary on which its verdict rests.
type (
	Fit         = verdict.Fit
	OtherMode   = verdict.OtherMode
	StuckChains = verdict.Stuck
)

// withStatistics implements verdict.Draws.
type withStatistics struct{ Draws }

func (d withStatistics) Statistic(name string, phase store.Phase) ([][]float64, error) {
	a, err := d.Stat(name, phase)
	if err != nil {
		return nil, err
	}
	return a.Element(0)
}

// ModesOf compares the modes that a run's search found with its draws.
func ModesOf(d Draws) ([]OtherMode, error) { return verdict.ModesOf(withStatistics{d}) }

// FitOf computes Fit from the statistics of a variational run.
func FitOf(d Draws) (*Fit, error) { return verdict.FitOf(withStatistics{d}) }

// Evidence returns what the verdict rests on.
func (s *Summary) Evidence() *verdict.Evidence {
	e := s.evidenceOfChains()
	e.Columns = make([]verdict.Column, len(s.Parameters))
	for i := range s.Parameters {
		p := &s.Parameters[i]
		e.Columns[i] = verdict.Column{Label: p.Label, Auxiliary: p.Kind == store.Auxiliary, Summary: p.Summary}
	}
	return e
}

// evidenceOfChains is Evidence without its columns.
func (s *Summary) evidenceOfChains() *verdict.Evidence {
	return &verdict.Evidence{
		Run: s.Run, Draws: s.Draws, Superchains: s.Superchains, Divergences: s.Divergences,
		Stuck: s.Stuck, Modes: s.Modes, WarmupMode: s.LacksWarmupMode(), Fit: s.Fit,
	}
}

// Verdict says whether the run has converged.
func (s *Summary) Verdict() verdict.Verdict { return s.Evidence().Verdict() }

// StoreVerdict records the verdict with the draws that were summarised, for lists of runs, if their directory is amendable.
func (s *Summary) StoreVerdict(d Draws) {
	if _, stored := verdict.Stored(s.Run); stored {
		return
	}
	if dir, now := amendable(d); now != nil {
		if record := verdict.Record(s.Run, s.Verdict()); record != nil {
			_ = store.SaveVerdict(dir, record) // it may be read-only
		}
	}
}

// StoreChecks is StoreVerdict for the checks that a reader has made of the draws.
func StoreChecks(d Draws) {
	if dir, now := amendable(d); now != nil {
		_ = store.SaveChecks(dir, d.Run())
	}
}

// StoreEvidence is StoreChecks for store.Run.Evidence alone.
func StoreEvidence(d Draws) {
	if dir, now := amendable(d); now != nil {
		now.Evidence = d.Run().Evidence
		_ = store.SaveChecks(dir, now)
	}
}

// amendable returns the directory of the draws, and the description that it has now. That is nil for draws in memory, in a
// directory that is damaged or in use, and of a run that was killed or has been continued since it was opened.
func amendable(d Draws) (dir string, now *store.Run) {
	r, opened := ReaderOf(d), d.Run()
	if r == nil || d.Damage() != nil || opened.State == store.Running || r.Live() {
		return "", nil
	}
	now, err := store.ReadRun(r.Dir())
	if err != nil || now.ID != opened.ID || now.State != opened.State || now.Seconds.Total != opened.Seconds.Total {
		return "", nil
	}
	return r.Dir(), now
}

// Columns returns diag.Workspace.Columns for the run.
func (s *Summary) Columns() int { return verdict.CountColumns(s.Run) }

// ESSThreshold returns the bulk and tail ESS that each parameter needs.
func (s *Summary) ESSThreshold() float64 {
	if s.essThreshold > 0 {
		return s.essThreshold
	}
	return s.Evidence().ESSThreshold()
}

// RHatThreshold returns the R-hat that no parameter may exceed.
func (s *Summary) RHatThreshold() float64 {
	if s.rhatThreshold > 0 {
		return s.rhatThreshold
	}
	return s.Evidence().RHatThreshold()
}

// ChainsAgree reports whether no chain is stuck, and every parameter passes RHatThreshold.
func (s *Summary) ChainsAgree() bool { return s.Evidence().ChainsAgree() }

// MayLackHeavierMode is verdict.MayLackHeavierMode.
func (s *Summary) MayLackHeavierMode() bool { return verdict.MayLackHeavierMode(s.Run) }

// ShortChains reports whether the chains are too short for diagnostics of each one, such as its E-BFMI.
// The least value of many chains is noise until they have Stan's length. But
// with centred effects it can show that one chain is in a neck.
func (s *Summary) ShortChains() bool {
	const stanDraws = 1000
	many := s.Run.Settings.Chains >= settings.ManyChains
	return s.Draws < diag.MinESSPerChain || (many && s.Draws < stanDraws && !s.HasCentred())
}

// HasCentred reports whether the location or scale of any site depends on other parameters.
func (s *Summary) HasCentred() bool {
	return slices.ContainsFunc(s.Run.Schema.Sites, func(site store.Site) bool { return site.Centred })
}
