package audit

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// Target is a posterior, with what is known of its structure.
type Target struct {
	*density.Density
	Structure *structure.Structure
	Cut       *structure.Cut // nil if no parameter scales others
}

// A Budget is a number of gradients. A smaller one makes the audit coarser.
type Budget struct {
	// Stage bounds the search for the first mode, and those from a set of candidates. Any one further search gets half
	// of it, and so do the profiles of the scales through a mode.
	Stage int
	// Optional bounds each part that is left out where it is costly: the starts beyond a few, and the scans of coefficients.
	Optional int
	// Scouts bounds the chains that search beyond the range of the starts.
	Scouts int
	// StayNear keeps them between the starts and the known modes, for a density that can be very slow elsewhere.
	StayNear bool
	// Total is 0 unless there are many rows. It then bounds the screen that follows Options.First, and what is repeated on all
	// rows after the search of a subsample. Any sign of a second mode lifts it.
	Total int
}

// Options are the settings of an audit.
type Options struct {
	Seed uint64
	// Budget is that on all rows, and SubsampleBudget that on the target's subsample, if it has one.
	Budget, SubsampleBudget Budget
	// AllRows asks for the heaviest mode on all rows even if it is the only one, as Heaviest needs.
	AllRows bool
	// Starts are the user's initial positions, unconstrained; nil if there are none.
	Starts [][]float64
	// Redrawn are Starts for other random numbers, so they differ in the elements that the user has not given. It may be nil
	// if all are given, or if the structure has no Coordinates.
	Redrawn [][]float64
	// First is a mode of all rows that is known already, or nil. The search then starts there.
	First *Guess
	// Sites are those that the run stores. Modes are described by them.
	Sites []store.Site
	// Engine evaluates the density. It is wasm, which the caller may have put under a watchdog; nil for plain wasm.
	Engine engine.Engine
	// Device evaluates the density of all rows instead, unless it is nil.
	Device *density.Device
	// Threads is the most that may evaluate it at once. No result depends on it.
	Threads int
}

// Audit is what is known of a posterior's modes. It is not safe for concurrent use.
type Audit struct {
	ctx     context.Context
	target  Target
	options Options
	search  *search
	opened  []*marginal.Density
	tall    tallState
	counts  *countTerms

	onlyScreened bool
}

// Run searches for the modes. It fails only if the engine does, or on cancellation. The caller closes the result.
func Run(ctx context.Context, target Target, o Options) (*Audit, error) {
	defer concurrent.Stage("audit")()
	a := &Audit{ctx: ctx, target: target, options: o, counts: newCountTerms(target)}
	if err := a.run(); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}

func (a *Audit) run() error {
	given, err := a.target.startsToStructure(distinct(a.options.Starts), a.options.isGiven)
	if err != nil {
		return err
	}
	if a.target.Tall != nil {
		if err := a.openPasses(); err != nil {
			return err
		}
	}
	if a.options.First != nil && a.target.Structure.Coordinates == nil { // its standard deviations are the position's
		return a.runFromFirst(given)
	}
	return a.runFromOrigin(given)
}

// runFromOrigin is Run without Options.First.
func (a *Audit) runFromOrigin(given [][]float64) error {
	if a.target.Tall != nil {
		return a.exploreTall(given)
	}
	if a.target.Subsample != nil && a.target.Structure.Detached == nil {
		if err := a.explore(a.target.Subsample, a.options.SubsampleBudget, given); err != nil {
			return err
		}
		if a.search.verdict() == nil {
			return a.weighOnAllRows()
		}
	}
	return a.explore(a.target.Run, a.options.Budget, given)
}

// explore makes a whole search on one form of the density.
func (a *Audit) explore(run *bundle.Reduced, budget Budget, given [][]float64) error {
	d, err := a.open(run)
	if err != nil {
		return err
	}
	a.newSearch(run, budget)
	for p := range a.target.problems(d, budget) {
		if a.search.begin(p, given) {
			a.search.explore(given[min(1, len(given)):])
			break
		}
	}
	return d.Err
}

// openAsAllRows begins a search without modes on the most accurate problem. The caller corrects the density of tall data.
func (a *Audit) openAsAllRows(budget Budget) error {
	d, err := a.open(a.target.Run)
	if err != nil {
		return err
	}
	a.newSearch(a.target.Run, budget)
	s := a.search
	s.onSubsample = false
	for s.Problem = range a.target.problems(d, budget) {
		break
	}
	s.coarse = s.Diagonal
	return nil
}

func (a *Audit) newSearch(run *bundle.Reduced, budget Budget) {
	a.search = &search{
		seed:         a.options.Seed,
		budget:       budget,
		passes:       a.tall.exact,
		counts:       a.counts,
		onSubsample:  run == a.target.Subsample,
		lacksRows:    run == a.target.Subsample && a.target.MayLackRows,
		correlations: structure.Correlations(&run.Manifest),
	}
}

func (a *Audit) open(run *bundle.Reduced) (*marginal.Density, error) {
	d, err := marginal.OpenWith(a.ctx, a.options.Engine, a.options.Device, run, a.target.Structure)
	if err != nil {
		return nil, err
	}
	d.AddThreads(a.options.Threads)
	d.Limit = math.MaxInt // each task has its own
	a.opened = append(a.opened, d)
	return d, nil
}

// Heaviest returns the heaviest mode and the problem that it belongs to, which is valid until Close. The mode is nil if
// none was found.
func (a *Audit) Heaviest() (*marginal.Problem, *marginal.Mode) {
	if len(a.search.found) == 0 {
		return nil, nil
	}
	return a.search.Problem, a.search.found[0].Mode
}

// Gradients returns the number that the audit has taken, apart from passes over tall data.
func (a *Audit) Gradients() (count int) {
	for _, d := range a.opened {
		count += d.Count
	}
	return count
}

// Close frees the programs. It does nothing for nil.
func (a *Audit) Close() error {
	if a == nil {
		return nil
	}
	return errors.Join(a.closeOpened(), a.counts.close(), a.tall.close(), a.target.Close())
}

func (a *Audit) closeOpened() (err error) {
	for _, d := range a.opened {
		err = errors.Join(err, d.Close())
	}
	a.opened = nil
	return err
}

// distinct returns the first MaxStarts distinct positions.
func distinct(positions [][]float64) (out [][]float64) {
	for _, position := range positions {
		isNew := !slices.ContainsFunc(out, func(known []float64) bool { return slices.Equal(known, position) })
		if isNew && len(out) < MaxStarts {
			out = append(out, position)
		}
	}
	return out
}
