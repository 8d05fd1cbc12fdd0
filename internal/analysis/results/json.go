package results

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

// MarshalJSON returns the object that --json prints; NaN and infinities are null. The names are ArviZ's; ebfmi and rhat are older ones.
func (s *Summary) MarshalJSON() ([]byte, error) {
	run := s.Run
	var corrected any
	if c := s.Surrogate; c != nil {
		corrected = map[string]store.Float{"accepted": store.Float(c.Accepted), "pareto_k": store.Float(c.ParetoK)}
	}
	var subsampled any
	if c := s.Subsampling; c != nil {
		subsampled = map[string]any{"variance": store.Float(c.Variance), "blocks_accepted": store.Float(c.BlockAcceptance), "weighed": c.Reweighted, "largest_shift": store.Float(c.Shift)}
	}
	var fit any
	if s.Fit != nil {
		fit = s.Fit
	}
	var tempered, superchains any
	if c := s.Tempering; c != nil {
		tempered = c.object()
	}
	var halving any
	if s.Halving != nil {
		halving = s.Halving
	}
	if s.Superchains > 0 {
		superchains = s.Superchains
	}
	var priorCheck, solverCheck, table, dropped, emptyCells, weights, plan, allClear any
	if len(s.AllClear) > 0 {
		allClear = s.AllClear
	}
	if run.Plan != nil {
		plan = run.Plan
	}
	if c := s.PriorCheck(); c != nil {
		priorCheck = c
	}
	if c := s.SolverCheck(); c != nil {
		solverCheck = c
	}
	if run.Schema.SampleStats && run.Table != nil {
		table = run.Table
	}
	if run.Schema.SampleStats && run.DroppedRows != nil {
		dropped = run.DroppedRows
	}
	if run.Schema.SampleStats && len(run.EmptyCells) > 0 {
		emptyCells = run.EmptyCells
	}
	if run.Schema.SampleStats && len(run.Weights) > 0 {
		weights = run.Weights
	}
	var device any
	if run.Device != (store.DeviceUsage{}) {
		device = run.Device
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
		{"model", run.Model}, {"chains", run.Settings.Chains}, {"warmup", s.plannedWarmup()}, {"draws", s.Draws}, {"seed", run.Seed},
		{"engine", run.Settings.Engine}, {"precision", run.Settings.Precision}, {"divergences", s.Divergences},
		{"leapfrogs", s.Leapfrogs}, {"warmup_leapfrogs", run.Counts.WarmupLeapfrogs}, {"seconds", run.Seconds}, {"ess_per_second", store.Float(s.ESSRate())}, {"bfmi", ebfmi}, {"ebfmi", ebfmi},
		{"warmup_transitions", s.Transitions()}, {"suspect_chains", append([]int{}, s.Suspects()...)}, {"divergence_places", s.places()},
		{"timing_dependent", run.TimingDependent}, {"late_decisions", append([]store.LateDecision{}, s.Late()...)},
		{"advice", append([]string{}, s.Advice...)}, {"warnings", append([]message.Warning{}, s.Warnings...)},
		{"events", unlessEmpty(run.Events)}, {"reference_levels", unlessEmpty(run.ReferenceLevels)},
		{"prior_data_conflict", priorCheck}, {"dropped_rows", dropped}, {"empty_cells", emptyCells}, {"weights", weights},
		{"surrogate", corrected}, {"subsampled", subsampled}, {"fit", fit},
		{"tempering", tempered}, {"superchains", superchains}, {"halving", halving}, {"mode_search", s.modeSearchObject()}, {"lockstep", s.lockstepObject()},
		{"kernel", run.Settings.Kernel}, {"thin", run.Settings.Thin}, {"plan", plan}, {"solver_check", solverCheck},
		{"checks", s.checksObject()}, {"all_clear", allClear}, {"table", table}, {"jumps", s.jumpsObject()}, {"device", device},
	} {
		if f.value == nil { // does not apply to this run
			continue
		}
		text, err := json.Marshal(f.value)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&b, "%c%q:%s", "{,"[min(i, 1)], f.name, text)
	}
	b.WriteString(`,"parameters":{`)
	b.Grow(parameterJSONBytes * len(s.Parameters))
	low, high := QuantileNames(s.Prob)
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
		b.Write(p.appendJSON(b.AvailableBuffer(), low, high, s.HPDI))
		if p.Label != p.Name {
			label, err := json.Marshal(p.Label)
			if err != nil {
				return nil, err
			}
			b.Truncate(b.Len() - 1) // reopens the object
			fmt.Fprintf(&b, `,"label":%s}`, label)
		}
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

// labels maps flat names to labels, where they differ.
func (s *Summary) labels() map[string]string {
	out := map[string]string{}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Label != p.Name {
			out[p.Name] = p.Label
		}
	}
	return out
}

// parameterJSONBytes is about the length of a parameter's entry.
const parameterJSONBytes = 360

// appendJSON appends the parameter's object. low and high are the names of the quantiles.
func (p *Parameter) appendJSON(b []byte, low, high string, hpdi bool) []byte {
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
		b = append(append(append(b, sep, '"'), f.name...), '"', ':')
		if math.IsNaN(f.x) || math.IsInf(f.x, 0) {
			b = append(b, "null"...)
		} else {
			b = strconv.AppendFloat(b, f.x, 'g', -1, 64)
		}
		sep = ','
	}
	return append(b, '}')
}

// IntervalNames returns the names of the ends of the highest-density interval, or else of the central one.
func IntervalNames(prob float64, hpdi bool) (low, high string) {
	if hpdi {
		return "hpdi_low", "hpdi_high"
	}
	return QuantileNames(prob)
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
