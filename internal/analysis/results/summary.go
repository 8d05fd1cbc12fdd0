package results

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strconv"
	"sync"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
)

// Summary says what a run's draws are like.
type Summary struct {
	Run         *store.Run
	Draws       int  // that every chain has
	HasObserved bool // Parameters have what was observed
	Prob        float64
	Divergences int64 // of the draws counted in Draws and those thinned away, where the run says
	Leapfrogs   int64 // of the same
	EBFMI       []float64
	Saturated   int         // draws whose tree reached the largest depth
	Cut         int         // draws whose trajectory ended before its length, at the most leapfrog steps that hmc makes
	Lost        *Lost       // chains that never came near the others; nil without any
	Halving     *Halving    // what step halving met, and where; nil for a run that has no record of it
	Corrected   *Corrected  // what all rows said to the draws of an expansion of them; nil where there is none
	Subsampled  *Subsampled // how near the posterior draws are that a subsample of the rows has made; nil for exact ones
	Fit         *Fit        // how the guide was found whose draws these are; nil for those of the posterior
	Tempered    *Tempered   // what replicas or particles tell; nil without any
	KernelNote  string      // the kernel's own phrase for the last line; "" if it has none
	Superchains int         // of a run of many short chains, whose R-hat is the nested one; else 0
	Parameters  []Parameter // without those of a reparametrisation's auxiliary sites, unless Settings.Save names them
	Notice      string      // says, if chains have unequal numbers of draws, that the common prefix is used
	Alone       bool        // the draws are not kept
	HPDI        bool        // whether MarshalJSON writes the intervals of highest density
	Advice      []string    // for MarshalJSON: what people are told beside the parameters, a sentence each

	// Cause is the problem in the model or the data that explains bad diagnostics. It is zero if none is known.
	Cause message.Warning
	// Warnings are for MarshalJSON: the entries of Advice that are warnings, with their kinds.
	Warnings []message.Warning

	rejoined   []int       // chains that warmup suspected, and whose draws are like the others'
	acceptance [][]float64 // of each draw, for kernels that reject whole trajectories; else nil
}

// Parameter is an element of a site.
type Parameter struct {
	Name  string // flat: theta[0,1]
	Label string // as people read it: theta[Linz,1]; Name where the site has no coords
	Site  string
	Kind  store.Kind
	diag.Summary
	Begins diag.Place // where divergent trajectories begin; zero where none did
	// Shift is what weighting some draws by the likelihood of all rows adds to the mean, in standard deviations: see Subsampled.
	Shift float64
	NaNs  int  // draws that are NaN: one is enough for there to be no summary
	Fixed bool // the same in all draws by the form of its site, such as the zeros of a Cholesky factor
	// Observed is what was observed where the draws are predictions, NaN where it is not known; Summary.Beside sets it.
	Observed float64
	Modes    []diag.Mode // that chains are in and do not leave; nil where they mix, or may yet
	rounding float64     // what a number of the site's type may be off by, as a part of it

	Acceptance diag.TailAcceptance // in its worse tail, for kernels that reject whole trajectories
}

// rounded is how many roundings the draws of a constant may differ by that is computed anew for each, such as the diagonal of a correlation matrix.
const rounded = 8

// describe sets what the draws of the parameter are like.
func (p *Parameter) describe(w *diag.Workspace, draws [][]float64, prob float64, diverged diverged) {
	p.Summary, p.Begins = w.Summarise(draws, prob), diverged.place(draws)
	if p.SD > 0 && p.SD <= rounded*p.rounding*math.Abs(p.Mean) {
		p.Summary = w.Summarise(repeated(p.Median, draws), prob)
	}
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

// repeated returns as many draws as there are, which are all x.
func repeated(x float64, draws [][]float64) [][]float64 {
	out := make([][]float64, len(draws))
	for c := range out {
		out[c] = slices.Repeat([]float64{x}, len(draws[c]))
	}
	return out
}

// Summarise returns the summary of a run's sampling draws, with intervals of probability prob.
func Summarise(d Draws, prob float64) (*Summary, error) { return summarise(d, prob, false) }

// Brief is Summarise for a table, which has no MCSESD.
func Brief(d Draws, prob float64) (*Summary, error) { return summarise(d, prob, true) }

func summarise(d Draws, prob float64, brief bool) (*Summary, error) {
	run := d.Run()
	s := &Summary{Run: run, Draws: d.Len(store.Sampling), Prob: prob, Notice: d.Notice(store.Sampling),
		Divergences: run.Counts.Divergences, Leapfrogs: run.Counts.Leapfrogs}
	s.Superchains = superchainsOf(run, s.Draws)
	var diverged diverged
	var err error
	if run.Schema.SampleStats && run.Settings.Traits().Variational {
		if s.Fit, err = FitOf(d); err != nil {
			return nil, err
		}
	} else if run.Schema.SampleStats {
		if diverged, err = s.statistics(d); err != nil {
			return nil, err
		}
	}
	var elements []store.Element
	var parameters []Parameter
	for _, site := range run.Schema.Sites {
		if site.Kind == store.Auxiliary && !slices.Contains(run.Settings.Save, site.Name) {
			continue
		}
		labels, rounding := store.Labels(site), 0x1p-52
		if site.DType == store.F32 {
			rounding = 0x1p-23
		}
		for k, name := range store.FlatNames(site) {
			parameters = append(parameters, Parameter{Name: name, Label: labels[k], Site: site.Name, Kind: site.Kind, rounding: rounding})
			elements = append(elements, store.Element{Site: site.Name, Index: k})
		}
	}
	spaces, done := workspaces(run.Settings.Chains*s.Draws, brief)
	defer done()
	together := max(len(spaces), heldBytes/max(1, 8*run.Settings.Chains*s.Draws))
	for first := 0; first < len(elements); first += together {
		some := elements[first:min(first+together, len(elements))]
		draws, err := d.Elements(context.Background(), store.Sampling, s.Draws, some)
		described := make([][]Parameter, len(some))
		if err == nil {
			err = chain.Parallel(len(some), func(worker, i int) error {
				described[i] = parameters[first+i].described(&spaces[worker], draws[i], prob, diverged)
				if s.Subsampled != nil && len(described[i]) == 1 { // else the draws are of categories, which have no mean
					p := &described[i][0]
					p.Shift = s.Subsampled.shift(draws[i]) / p.SD
				}
				if s.acceptance != nil && parameters[first+i].Kind == store.Latent {
					described[i][0].Acceptance = diag.WorstTailAcceptance(draws[i], s.acceptance)
				}
				if s.Superchains > 0 && len(described[i]) == 1 {
					described[i][0].nest(draws[i], s.Superchains)
				}
				return nil
			})
		}
		if err != nil {
			return nil, err
		}
		s.Parameters = append(s.Parameters, slices.Concat(described...)...)
	}
	for first := 0; first < len(s.Parameters); {
		site, end := run.Schema.Site(s.Parameters[first].Site), first+1
		for end < len(s.Parameters) && s.Parameters[end].Site == site.Name {
			end++
		}
		markFixed(site, s.Parameters[first:end])
		first = end
	}
	if s.Subsampled != nil {
		s.Subsampled.largest(s.Parameters)
	}
	return s, nil
}

// spare has workspaces, *[]diag.Workspace, of runs with at most fewDraws: of many small ones each would spend a fifth of its summary on making them.
var spare sync.Pool

const fewDraws = 1 << 14

// workspaces returns one for each core, for so many draws, and what to call when they are no longer used.
func workspaces(draws int, brief bool) ([]diag.Workspace, func()) {
	spaces, ok := spare.Get().(*[]diag.Workspace)
	if cores := runtime.GOMAXPROCS(0); !ok || len(*spaces) != cores {
		made := make([]diag.Workspace, cores)
		spaces = &made
	}
	for i := range *spaces {
		(*spaces)[i].Brief = brief
	}
	return *spaces, func() {
		if draws <= fewDraws {
			spare.Put(spaces)
		}
	}
}

// Beside puts what was observed, by site, beside its predictions.
func (s *Summary) Beside(observed map[string][]float64) {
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

// heldBytes bounds the draws that a summary has in memory, of more than a few parameters: the files of a run are read once for so many.
const heldBytes = 128 << 20

// statistics reads what the sample statistics tell, and returns where trajectories diverged.
func (s *Summary) statistics(d Draws) (diverged, error) {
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
	s.EBFMI = diag.EBFMI(energies)
	densities, err := element("lp")
	if err != nil {
		return nil, err
	}
	s.Lost = lostOf(densities, s.Run)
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
	// Else it was killed, and run.json has no counts, or those that it has are of more draws.
	counted := s.Run.State != store.Running && s.Run.State != store.Failed && d.Damage() == nil
	traits := s.Run.Settings.Traits()
	if fixed := traits.Trajectory == settings.FixedTrajectory; fixed || !counted {
		steps, err := element("n_steps")
		if err != nil {
			return nil, err
		}
		if fixed {
			s.Cut = reaching(steps, float64(chain.MaxSteps()))
		}
		if !counted {
			s.Divergences, s.Leapfrogs = total(diverging), total(steps)
		}
	}
	if traits.Likelihood == settings.SurrogateLikelihood {
		if s.Corrected, err = correctedOf(element); err != nil {
			return nil, err
		}
	}
	if traits.Tempers() {
		if s.Tempered, err = temperedOf(element, s.Run.Schema.Stats, s.Draws); err != nil {
			return nil, err
		}
		s.Tempered.useBridge(s.Run.Evidence, s.Draws)
	}
	if traits.Likelihood == settings.SubsampledLikelihood {
		if s.Subsampled, err = subsampledOf(element); err != nil {
			return nil, err
		}
	}
	if traits.Trajectory == settings.TreeTrajectory {
		s.Saturated = reaching(depths, float64(s.Run.Settings.MaxTreeDepth))
	}
	if s.KernelNote, err = kernelNote(s.Run, element); err != nil {
		return nil, err
	}
	s.Halving, err = HalvingOf(d)
	return divergedOf(diverging), err
}

// reaching returns how many numbers are at least most.
func reaching(chains [][]float64, most float64) (n int) {
	for _, chain := range chains {
		for _, x := range chain {
			if x >= most {
				n++
			}
		}
	}
	return n
}

// total returns the sum of whole numbers.
func total(chains [][]float64) (n int64) {
	for _, chain := range chains {
		for _, x := range chain {
			n += int64(x)
		}
	}
	return n
}

// MinESS returns the smallest bulk ESS over the parameters of the model's own sites, those left out that are constant or
// have none; NaN without any.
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

// MarshalJSON returns the object that --json prints; NaN and infinities are null. The names are ArviZ's; ebfmi and rhat are older ones.
func (s *Summary) MarshalJSON() ([]byte, error) {
	run := s.Run
	var corrected any
	if c := s.Corrected; c != nil {
		corrected = map[string]store.Float{"accepted": store.Float(c.Accepted), "pareto_k": store.Float(c.ParetoK)}
	}
	var subsampled any
	if c := s.Subsampled; c != nil {
		subsampled = map[string]any{"variance": store.Float(c.Variance), "blocks_accepted": store.Float(c.Taken), "weighed": c.Weighed, "largest_shift": store.Float(c.Shift)}
	}
	var fit any
	if s.Fit != nil {
		fit = s.Fit
	}
	var tempered, superchains any
	if c := s.Tempered; c != nil {
		tempered = c.object()
	}
	var halving any
	if s.Halving != nil {
		halving = s.Halving
	}
	if s.Superchains > 0 {
		superchains = s.Superchains
	}
	var priorCheck, dropped, emptyCells any
	if c := s.PriorCheck(); c != nil {
		priorCheck = c
	}
	if run.Schema.SampleStats && run.DroppedRows != nil {
		dropped = run.DroppedRows
	}
	if run.Schema.SampleStats && len(run.EmptyCells) > 0 {
		emptyCells = run.EmptyCells
	}
	ebfmi := make([]store.Float, len(s.EBFMI))
	for i, x := range s.EBFMI {
		ebfmi[i] = store.Float(x)
	}
	var b bytes.Buffer
	for i, f := range []struct {
		name  string
		value any
	}{
		{"model", run.Model}, {"chains", run.Settings.Chains}, {"warmup", run.Settings.Warmup}, {"draws", s.Draws}, {"seed", run.Seed},
		{"engine", run.Settings.Engine}, {"precision", run.Settings.Precision}, {"divergences", s.Divergences},
		{"leapfrogs", s.Leapfrogs}, {"warmup_leapfrogs", run.Counts.WarmupLeapfrogs}, {"seconds", run.Seconds}, {"ess_per_second", store.Float(s.ESSRate())}, {"bfmi", ebfmi}, {"ebfmi", ebfmi},
		{"warmup_transitions", s.Transitions()}, {"suspect_chains", append([]int{}, s.Suspects()...)}, {"divergence_places", s.places()},
		{"timing_dependent", run.TimingDependent}, {"late_decisions", append([]store.LateDecision{}, s.Late()...)},
		{"advice", append([]string{}, s.Advice...)}, {"warnings", append([]message.Warning{}, s.Warnings...)},
		{"events", unlessEmpty(run.Events)}, {"reference_levels", unlessEmpty(run.ReferenceLevels)},
		{"prior_data_conflict", priorCheck}, {"dropped_rows", dropped}, {"empty_cells", emptyCells},
		{"surrogate", corrected}, {"subsampled", subsampled}, {"fit", fit},
		{"tempering", tempered}, {"superchains", superchains}, {"halving", halving},
	} {
		if f.value == nil { // what other kernels have
			continue
		}
		text, err := json.Marshal(f.value)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&b, "%c%q:%s", "{,"[min(i, 1)], f.name, text)
	}
	b.WriteString(`,"parameters":{`)
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if i > 0 {
			b.WriteByte(',')
		}
		name, err := json.Marshal(p.Name)
		if err != nil {
			return nil, err
		}
		b.Write(append(name, ':'))
		p.encode(&b, s.Prob, s.HPDI)
	}
	b.WriteByte('}')
	if labels := s.labels(); len(labels) > 0 {
		text, err := json.Marshal(labels)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&b, `,"labels":%s`, text)
	}
	b.WriteByte('}')
	return b.Bytes(), nil
}

// labels returns, by their flat names, the labels of parameters that have another one.
func (s *Summary) labels() map[string]string {
	out := map[string]string{}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Label != p.Name {
			out[p.Name] = p.Label
		}
	}
	return out
}

// encode writes the parameter's object; the quantiles are named in percent: q5, q95.
func (p *Parameter) encode(b *bytes.Buffer, prob float64, hpdi bool) {
	low, high := QuantileNames(prob)
	type number struct {
		name string
		x    float64
	}
	fields := []number{
		{"mean", p.Mean}, {"sd", p.SD}, {"median", p.Median}, {low, p.QLow}, {high, p.QHigh}, {"mcse_mean", p.MCSEMean}, {"mcse_sd", p.MCSESD},
		{"ess_bulk", p.ESSBulk}, {"ess_tail", p.ESSTail}, {"r_hat", p.RHat}, {"rhat", p.RHat},
	}
	if hpdi {
		fields = append(fields, number{"hpdi_low", p.HPDILow}, number{"hpdi_high", p.HPDIHigh})
	}
	sep := byte('{')
	for _, f := range fields {
		text := []byte("null")
		if !math.IsNaN(f.x) && !math.IsInf(f.x, 0) {
			text = strconv.AppendFloat(nil, f.x, 'g', -1, 64)
		}
		b.WriteByte(sep)
		fmt.Fprintf(b, "%q:%s", f.name, text)
		sep = ','
	}
	b.WriteByte('}')
}

// QuantileNames returns the names of the quantiles at the ends of a central interval: q5 and q95 for 0.9.
func QuantileNames(prob float64) (low, high string) {
	percent := math.Round((1-prob)/2*1e8) / 1e6
	return "q" + strconv.FormatFloat(percent, 'f', -1, 64), "q" + strconv.FormatFloat(100-percent, 'f', -1, 64)
}

// unlessEmpty returns m, or nil for a key that is left out.
func unlessEmpty(m map[string]string) any {
	if len(m) == 0 {
		return nil
	}
	return m
}
