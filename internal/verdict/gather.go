package verdict

// This file reads the evidence from a run's draws, without the rest of a summary.

import (
	"context"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Elements gives access to the draws of a run's sites. The methods are those of store.Reader.
type Elements interface {
	Run() *store.Run
	Len(store.Phase) int
	Elements(ctx context.Context, phase store.Phase, draws int, wanted []store.Element) ([][][]float64, error)
}

// Draws adds the sampler's statistics.
type Draws interface {
	Elements
	// Statistic returns one by its name, as [chain][draw].
	Statistic(name string, phase store.Phase) ([][]float64, error)
}

// OnDisk is a run directory as Draws.
type OnDisk struct{ *store.Reader }

// Statistic implements Draws.
func (d OnDisk) Statistic(name string, phase store.Phase) ([][]float64, error) {
	a, err := d.Stat(name, phase)
	if err != nil {
		return nil, err
	}
	return a.Element(0)
}

// HasCounts reports whether a run's description counts its divergences. That of a killed or failed run does not.
func HasCounts(run *store.Run) bool { return run.State != store.Running && run.State != store.Failed }

// Scope limits the work of Gather. The zero value sets no limit.
type Scope struct {
	// Only, if not nil, lists the elements to describe.
	Only []store.Element
	// Yield, if not nil, is called between batches of elements. It may do other work.
	Yield func()
}

// Gather returns the evidence in the draws of a sampler or a fit. It uses one core.
func Gather(ctx context.Context, d Draws, scope Scope) (*Evidence, error) {
	run := d.Run()
	e := &Evidence{Run: run, Draws: d.Len(store.Sampling), Divergences: run.Counts.Divergences, Partial: scope.Only != nil}
	if !run.Schema.SampleStats || e.Draws == 0 {
		return e, nil
	}
	e.Superchains = Superchains(run, e.Draws)
	var err error
	if IsFit(run) {
		e.Fit, err = FitOf(d)
	} else {
		err = e.gatherStatistics(d)
	}
	if err != nil {
		return nil, err
	}
	return e, e.gatherColumns(ctx, d, scope)
}

// gatherStatistics sets all that a sampler's run shows besides its columns.
func (e *Evidence) gatherStatistics(d Draws) error {
	densities, err := d.Statistic("lp", store.Sampling)
	if err != nil {
		return err
	}
	e.Stuck = FindStuck(densities, e.Run)
	if !HasCounts(e.Run) {
		diverging, err := d.Statistic("diverging", store.Sampling)
		if err != nil {
			return err
		}
		e.Divergences = 0
		for _, chain := range diverging {
			for _, x := range chain {
				e.Divergences += int64(x)
			}
		}
	}
	if settings.TraitsOf(e.Run.Settings.Kernel).Lockstep {
		masses, err := d.Statistic("other_mode", store.Sampling)
		if err != nil {
			return err
		}
		e.WarmupMode = LacksWarmupMode(e.Run, masses[0][0])
	}
	e.Modes, err = ModesOf(d)
	return err
}

// gatherColumns sets Columns.
func (e *Evidence) gatherColumns(ctx context.Context, d Draws, scope Scope) error {
	sites := Sites(e.Run)
	wanted := scope.Only
	if wanted == nil {
		wanted = ElementsOf(sites)
	}
	w := &diag.Workspace{Brief: true, Columns: CountColumns(e.Run)}
	var site *store.Site
	var labels []string
	return EachBatch(ctx, d, wanted, e.Draws, func(first int, batch [][][]float64) error {
		for i, draws := range batch {
			if err := ctx.Err(); err != nil {
				return err
			}
			element := wanted[first+i]
			if site == nil || site.Name != element.Site {
				site = e.Run.Schema.Site(element.Site)
				labels = store.Labels(*site)
			}
			e.addElement(w, site, labels[element.Index], draws)
		}
		if scope.Yield != nil {
			scope.Yield()
		}
		return nil
	})
}

// anyInterval is a probability for credible intervals, on which no diagnostic depends.
const anyInterval = 0.9

// addElement adds the columns of an element of a site.
func (e *Evidence) addElement(w *diag.Workspace, site *store.Site, label string, draws [][]float64) {
	var states []float64
	var indicators [][][]float64
	if site.Kind == store.Discrete {
		states, indicators = diag.States(draws)
	}
	for i, state := range states {
		e.Columns = append(e.Columns, Column{Label: StateLabel(label, state), Summary: Summarise(w, indicators[i], anyInterval, Rounding(site))})
	}
	if len(states) > 0 {
		return
	}
	c := Column{Label: label, Auxiliary: site.Kind == store.Auxiliary, Summary: Summarise(w, draws, anyInterval, Rounding(site))}
	if e.Superchains > 0 {
		UseNested(&c.Summary, draws, e.Superchains)
	}
	e.Columns = append(e.Columns, c)
}
