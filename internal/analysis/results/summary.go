package results

import (
	"math"
	"runtime"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Summary holds the statistics and diagnostics of a run's draws.
type Summary struct {
	Run         *store.Run
	Draws       int  // per chain: the length of the shortest
	HasObserved bool // Parameter.Observed is set
	Prob        float64
	Divergences int64 // including transitions dropped by thinning, if the run counted them
	Leapfrogs   int64 // of the same transitions
	EBFMI       []float64
	PooledEBFMI float64      // of all chains together
	Saturated   int          // draws that hit the maximum tree depth
	Truncated   int          // draws that hit hmc's limit on leapfrog steps
	Stuck       *StuckChains // nil unless some chains never found the typical set
	Halving     *Halving     // nil for a run without step-halving statistics
	Surrogate   *Surrogate   // nil unless the kernel uses a surrogate likelihood
	Subsampling *Subsampling // nil unless the kernel subsamples the data
	Fit         *Fit         // nil unless the run is a variational fit
	Tempering   *Tempering   // nil unless the kernel is tempering or SMC
	Lockstep    *Lockstep    // nil unless the chains warmed up in lockstep, and have draws
	Modes       []OtherMode  // those of Run.ModeSearch
	Jumps       *Jumps       // nil unless the chains jump between modes, and have draws
	SharedStart string       // why R-hat can't reveal another mode, as a clause; "" if it can
	KernelNote  string       // the kernel's own phrase for the last line; "" if it has none
	Superchains int          // number of groups for nested R-hat; 0 for ordinary R-hat
	Parameters  []Parameter  // without auxiliary sites, unless Settings.Save names them
	Notice      string       // set if chains of unequal length were cut to the shortest
	Transient   bool         // the draws are not stored, so the run can't be extended
	HPDI        bool         // tables show highest-density intervals, and MarshalJSON adds them
	Advice      []string     // for MarshalJSON: the texts of the notes and warnings

	// Cause is the problem in the model or the data that explains bad diagnostics. It is zero if none is known.
	Cause message.Warning
	// Warnings are for MarshalJSON: the entries of Advice that are warnings, with their kinds.
	Warnings []message.Warning
	// AllClear is for MarshalJSON: the entries of Advice that report no problem.
	AllClear []string
	// Style formats the options that warnings name.
	Style message.Style

	essThreshold  float64     // 0 unless the draws were summarised
	rhatThreshold float64     // likewise
	rejoined      []int       // outliers of warmup whose sampling draws are like the others'
	acceptance    [][]float64 // of each draw, for kernels that reject whole trajectories; else nil

	source   Draws            // for Describe; nil unless the summary is Screened
	diverged divergenceStarts // likewise
}

// Parameter is an element of a site.
type Parameter struct {
	Name  string // flat: theta[0,1]
	Label string // with coordinates: theta[Linz,1]; equal to Name without any
	Site  string
	Kind  store.Kind
	diag.Summary
	DivergenceStarts diag.Place // where divergent transitions start; zero if there are none
	// Shift is the change of the mean, in standard deviations, under reweighting with the full data: see Subsampling.
	Shift float64
	NaNs  int  // number of NaN draws; one makes the summary NaN
	Fixed bool // a structural constant, such as a zero of a Cholesky factor
	// Observed is the observed value for a prediction, or NaN if unknown. Summary.SetObserved sets it.
	Observed float64
	Modes    []diag.Mode // modes in which chains are trapped; nil if they mix, or still may
	rounding float64     // verdict.Rounding of its site

	Acceptance diag.TailAcceptance // in its worse tail, for kernels that reject whole trajectories

	// Screened marks a derived value that passed the screen. Mean and SD are exact, RHat is an estimate, the ESSs are
	// lower bounds, and the other statistics are NaN until Summary.Describe.
	Screened   bool
	rhatBounds [2]float64 // if Screened
	index      int        // of the element in its site
}

// describe computes the parameter's statistics from its draws.
func (p *Parameter) describe(w *diag.Workspace, draws [][]float64, prob float64, diverged divergenceStarts) {
	p.Summary = verdict.Summarise(w, draws, prob, p.rounding)
	p.DivergenceStarts = diverged.place(w, draws)
	if p.RHat > diag.MaxRHat {
		p.Modes = w.Modes()
	}
	if !math.IsNaN(p.Mean) {
		return
	}
	for _, chain := range draws {
		for _, x := range chain {
			if math.IsNaN(x) {
				p.NaNs++
			}
		}
	}
}

// detail says how much a summary computes.
type detail int

const (
	full detail = iota
	brief
	screened
)

// Summarise returns the summary of a run's post-warmup draws, with credible intervals of probability prob.
func Summarise(d Draws, prob float64) (*Summary, error) { return summarise(d, prob, full) }

// Brief is Summarise without MCSESD, which tables don't show.
func Brief(d Draws, prob float64) (*Summary, error) { return summarise(d, prob, brief) }

func summarise(d Draws, prob float64, how detail) (*Summary, error) {
	run := d.Run()
	s := &Summary{Run: run, Draws: d.Len(store.Sampling), Prob: prob, Notice: d.Notice(store.Sampling),
		Divergences: run.Counts.Divergences, Leapfrogs: run.Counts.Leapfrogs}
	s.Superchains = verdict.Superchains(run, s.Draws)
	var diverged divergenceStarts
	var err error
	if verdict.IsFit(run) {
		if s.Fit, err = FitOf(d); err != nil {
			return nil, err
		}
	} else if run.Schema.SampleStats {
		if diverged, err = s.readSampleStats(d); err != nil {
			return nil, err
		}
		if s.Modes, err = ModesOf(d); err != nil {
			return nil, err
		}
		if s.Jumps, err = jumpsOf(d); err != nil {
			return nil, err
		}
		s.SharedStart = sharedStart(d, s.Lockstep)
	}
	if err := s.describeAll(d, diverged, how); err != nil {
		return nil, err
	}
	if how == screened {
		s.source, s.diverged = d, diverged
		if err := s.settle(); err != nil {
			return nil, err
		}
	}
	for first := 0; first < len(s.Parameters); {
		site, end := run.Schema.Site(s.Parameters[first].Site), first+1
		for end < len(s.Parameters) && s.Parameters[end].Site == site.Name {
			end++
		}
		markFixed(site, s.Parameters[first:end])
		first = end
	}
	if s.Subsampling != nil {
		s.Subsampling.findLargestShift(s.Parameters)
	}
	s.essThreshold = s.ESSThreshold()
	s.rhatThreshold = s.RHatThreshold()
	return s, nil
}

// describeAll sets Parameters.
func (s *Summary) describeAll(d Draws, diverged divergenceStarts, how detail) error {
	run := s.Run
	sites := verdict.Sites(run)
	s.Parameters = parametersOf(sites)
	spaces, done := workspaces(run.Settings.Chains*s.Draws, s.Columns(), how != full)
	defer done()
	var screens map[string]bool
	if how == screened {
		screens = s.screenedSites()
	}
	var discrete [][]Parameter // by parameter; a discrete one may become several
	if slices.ContainsFunc(sites, func(site store.Site) bool { return site.Kind == store.Discrete }) {
		discrete = make([][]Parameter, len(s.Parameters))
	}
	err := eachBatch(d, sites, s.Draws, func(first int, draws [][][]float64) error {
		batch := s.Parameters[first : first+len(draws)]
		twins := twinsOf(batch, draws)
		err := concurrent.For(runtime.GOMAXPROCS(0), len(draws), func(worker, i int) error {
			p, w := &batch[i], &spaces[worker]
			if twins[i] != i || (screens[p.Site] && p.screen(w, draws[i], diverged)) {
				return nil
			}
			if p.Kind == store.Discrete {
				if discrete[first+i] = p.probabilities(w, draws[i], s.Prob, diverged); len(discrete[first+i]) > 1 {
					return nil // categories have no mean
				}
			}
			if discrete != nil && discrete[first+i] != nil {
				p = &discrete[first+i][0]
			} else {
				p.describe(w, draws[i], s.Prob, diverged)
			}
			s.addKernelChecks(p, w, draws[i])
			return nil
		})
		for i, twin := range twins {
			batch[i].copyFigures(batch[twin])
		}
		return err
	})
	if discrete != nil {
		s.Parameters = expand(s.Parameters, discrete)
	}
	return err
}

// addKernelChecks adds the diagnostics that only some runs have, for a parameter that w has just summarised.
func (s *Summary) addKernelChecks(p *Parameter, w *diag.Workspace, draws [][]float64) {
	if s.Subsampling != nil {
		p.Shift = s.Subsampling.shift(draws) / p.SD
	}
	if s.acceptance != nil && p.Kind == store.Latent {
		p.Acceptance = w.WorstTailAcceptance(s.acceptance)
	}
	if s.Superchains > 0 {
		verdict.UseNested(&p.Summary, draws, s.Superchains)
		p.Modes = nil
	}
}

// parametersOf returns the elements of sites, without statistics.
func parametersOf(sites []store.Site) []Parameter {
	all := slices.Grow([]Parameter(nil), countElements(sites))
	for _, site := range sites {
		names, rounding := store.FlatNames(site), verdict.Rounding(&site)
		labels := names
		if len(site.Coords) > 0 {
			labels = store.Labels(site)
		}
		for k, name := range names {
			all = append(all, Parameter{Name: name, Label: labels[k], Site: site.Name, Kind: site.Kind, rounding: rounding, index: k})
		}
	}
	return all
}

// workspacePool holds *[]diag.Workspace for runs of at most maxPooledDraws. Allocating them takes a fifth of the time
// of a small summary, which matters for many small runs.
var workspacePool sync.Pool

const maxPooledDraws = 1 << 14

// workspaces returns one workspace per CPU, and a function that releases them.
func workspaces(draws, columns int, brief bool) ([]diag.Workspace, func()) {
	spaces, ok := workspacePool.Get().(*[]diag.Workspace)
	if cores := runtime.GOMAXPROCS(0); !ok || len(*spaces) != cores {
		made := make([]diag.Workspace, cores)
		spaces = &made
	}
	for i := range *spaces {
		(*spaces)[i].Brief, (*spaces)[i].Columns = brief, columns
	}
	return *spaces, func() {
		if draws <= maxPooledDraws {
			workspacePool.Put(spaces)
		}
	}
}

// SetObserved attaches the observed values, by site, to their predictions.
func (s *Summary) SetObserved(observed map[string][]float64) {
	s.HasObserved = len(observed) > 0
	at := map[string]int{}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		p.Observed = math.NaN()
		if k := at[p.Site]; k < len(observed[p.Site]) {
			p.Observed = observed[p.Site][k]
		}
		at[p.Site]++
	}
}

// readSampleStats computes the diagnostics that come from the sampler's statistics, and returns where divergent
// transitions start.
func (s *Summary) readSampleStats(d Draws) (divergenceStarts, error) {
	element := func(name string) ([][]float64, error) {
		a, err := d.Stat(name, store.Sampling)
		if err != nil {
			return nil, err
		}
		return a.Element(0)
	}
	energies, err := element("energy")
	if err != nil {
		return nil, err
	}
	s.EBFMI, s.PooledEBFMI = diag.EBFMI(energies), diag.PooledEBFMI(energies)
	densities, err := element("lp")
	if err != nil {
		return nil, err
	}
	s.Stuck = verdict.FindStuck(densities, s.Run)
	if suspects := s.Suspects(); len(suspects) > 0 {
		s.rejoined = rejoined(suspects, densities)
	}
	if rejectsTrajectories(s.Run) {
		if s.acceptance, err = element("acceptance_rate"); err != nil {
			return nil, err
		}
	}
	depths, err := element("tree_depth")
	if err != nil {
		return nil, err
	}
	diverging, err := element("diverging")
	if err != nil {
		return nil, err
	}
	// A killed or damaged run has no counts in run.json, or counts of more draws than remain.
	counted := verdict.HasCounts(s.Run) && d.Damage() == nil
	traits := settings.TraitsOf(s.Run.Settings.Kernel)
	if fixed := traits.Trajectory == settings.FixedTrajectory; fixed || !counted {
		steps, err := element("n_steps")
		if err != nil {
			return nil, err
		}
		if fixed {
			s.Truncated = countAtLeast(steps, float64(chain.MaxSteps()))
		}
		if !counted {
			s.Divergences, s.Leapfrogs = total(diverging), total(steps)
		}
	}
	if traits.Likelihood == settings.SurrogateLikelihood {
		if s.Surrogate, err = surrogateOf(element); err != nil {
			return nil, err
		}
	}
	if traits.Tempers() {
		if s.Tempering, err = temperingOf(element, s.Run.Schema.Stats, s.Draws); err != nil {
			return nil, err
		}
		s.Tempering.useBridge(s.Run.Evidence, s.Draws)
	}
	if traits.Likelihood == settings.SubsampledLikelihood {
		if s.Subsampling, err = subsamplingOf(element); err != nil {
			return nil, err
		}
	}
	if traits.Lockstep {
		if s.Lockstep, err = lockstepOf(element, depths); err != nil {
			return nil, err
		}
	}
	if traits.Trajectory == settings.TreeTrajectory || traits.Lockstep {
		s.Saturated = countAtLeast(depths, float64(s.Run.Settings.MaxTreeDepth))
	}
	if s.KernelNote, err = kernelNote(s.Run, element); err != nil {
		return nil, err
	}
	s.Halving, err = HalvingOf(d)
	return divergenceStartsOf(diverging), err
}

// countAtLeast returns how many values are at least most.
func countAtLeast(chains [][]float64, most float64) (n int) {
	for _, chain := range chains {
		for _, x := range chain {
			if x >= most {
				n++
			}
		}
	}
	return n
}

// total returns the sum of integer values.
func total(chains [][]float64) (n int64) {
	for _, chain := range chains {
		for _, x := range chain {
			n += int64(x)
		}
	}
	return n
}

// MinESS returns the smallest bulk ESS of the non-auxiliary, non-constant parameters, or NaN if there is none.
func (s *Summary) MinESS() float64 {
	least := math.NaN()
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if p.Kind != store.Auxiliary && p.SD != 0 && !math.IsNaN(p.ESSBulk) && !(p.ESSBulk >= least) {
			least = p.ESSBulk
		}
	}
	return least
}
