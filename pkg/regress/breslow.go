package regress

import (
	"math"
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// Proportional hazards with a cumulative baseline hazard that steps up at each event time (Breslow 1974).

// TieTolerance is the relative difference below which two times are tied, as with timefix in R's coxph. It covers the
// rounding errors of single precision.
const TieTolerance = 0x1p-22

// Baseline is an estimate of the cumulative baseline hazard of each stratum, such as basehaz in R gives.
type Baseline struct {
	Start, End float64  // of the follow-up
	Strata     [][]Step // in order of time; a stratum without events has none
}

// Step is the increment of a cumulative hazard at one event time.
type Step struct {
	Time, Jump float64
	// Tied is the part of Jump that the events at this time are exposed to. It is less than Jump if there are several,
	// because they leave the risk set one by one (Efron 1977).
	Tied  float64
	Piece int // the index of the parameter that scales it; a piece is a run of steps in one stratum
}

// BreslowDist is the distribution that Breslow returns.
type BreslowDist struct {
	univariate
	Ratio    tensor.Value // the hazard ratio
	Entry    tensor.Value // the time that has been survived; absent for none
	Baseline Baseline

	slots              slots
	stratum, logScales tensor.Value
}

// Breslow returns the distribution of a survival time whose hazard is ratio times the baseline of its stratum, an index.
// The steps of each piece of the baseline are scaled by the exponential of its element of logScales.
//
// With a piece for each step and flat priors on logScales, the marginal likelihood of ratio is Cox's partial likelihood
// (Kalbfleisch 1978). Longer pieces keep its maximum if the baseline was estimated there.
//
// The distribution is for the data that the baseline came from: LogProb moves any other time back to the latest event
// time. It spreads each piece's hazard evenly over its duration, so that it is a density like those of other families.
// After Baseline.End the hazard equals its mean over the follow-up.
func Breslow(ratio, logScales tensor.Value, stratum any, baseline Baseline) BreslowDist {
	index := tensor.In(ratio.Add(logScales.Sum()), stratum).Convert(tensor.I32)
	return BreslowDist{
		univariate: univariateOf(ratio, index), Ratio: ratio, Baseline: baseline,
		slots: slotsOf(baseline), stratum: index, logScales: tensor.In(index, logScales).Reshape(logScales.Size()),
	}
}

// After returns the distribution given survival until entry, for delayed entry and (start, stop] rows.
func (d BreslowDist) After(entry any) BreslowDist {
	d.Entry = tensor.In(d.stratum, entry).Float()
	d.univariate = univariateOf(d.Ratio, d.stratum, d.Entry)
	return d
}

// EntryTime returns Entry, for predictive checks.
func (d BreslowDist) EntryTime() tensor.Value { return d.Entry }

// slots has the steps of all strata in one sequence. Each stratum begins with an empty slot, for the time before its
// first event.
type slots struct {
	first, last    []int32 // by stratum
	stratum, piece []int32
	time, until    []float64 // the period in which the slot is the latest
	jump, spared   []float64 // spared is Jump - Tied
	rate           []float64 // the mean hazard of the slot's piece
	meanRate       float64   // over all strata and the whole follow-up
	longest        int       // the most steps of a stratum
}

func slotsOf(b Baseline) (s slots) {
	for k, steps := range b.Strata {
		s.first, s.longest = append(s.first, int32(len(s.time))), max(s.longest, len(steps))
		for _, step := range slices.Concat([]Step{{}}, steps) {
			s.stratum, s.piece = append(s.stratum, int32(k)), append(s.piece, int32(step.Piece))
			s.time, s.jump, s.spared = append(s.time, step.Time), append(s.jump, step.Jump), append(s.spared, step.Jump-step.Tied)
			s.meanRate += step.Jump / (float64(len(b.Strata)) * (b.End - b.Start))
		}
		s.last = append(s.last, int32(len(s.time)-1))
		s.until = append(append(s.until, s.time[s.first[k]+1:]...), b.End)
	}
	for _, steps := range b.Strata {
		s.rate = append(append(s.rate, s.meanRate), pieceRates(steps, b.Start, b.End)...)
	}
	return s
}

// pieceRates returns the mean hazard of each step's piece, which lasts from the end of the one before to its last step.
func pieceRates(steps []Step, start, end float64) (rates []float64) {
	total := 0.0
	for i, step := range steps {
		if total += step.Jump; i+1 < len(steps) && steps[i+1].Piece == step.Piece {
			continue
		}
		duration := step.Time - start
		if duration <= 0 && i+1 < len(steps) { // events at the very start
			duration = steps[i+1].Time - start
		} else if duration <= 0 {
			duration = end - start
		}
		rates = append(rates, slices.Repeat([]float64{total / duration}, i+1-len(rates))...)
		total, start = 0, step.Time
	}
	return rates
}

func (d BreslowDist) Support() dist.Constraint               { return dist.GreaterThanEq(0.0) }
func (d BreslowDist) ExpandTo(batch []int) dist.Distribution { d.batch = batch; return d }

// Name returns the name of d's constructor, for messages.
func (BreslowDist) Name() string { return "Breslow" }

func (d BreslowDist) constant(x any) tensor.Value { return tensor.In(d.stratum, x) }

// search returns the last slot of each row's stratum whose key is at most x, or else its first. It is a binary search.
func (d BreslowDist) search(keys, x tensor.Value) tensor.Value {
	shape, _ := tensor.BroadcastShapes(x.Shape(), d.stratum.Shape())
	slot, last := d.constant(d.slots.first).At(d.stratum).BroadcastTo(shape...), d.constant(d.slots.last).At(d.stratum)
	for bit := bits.Len(uint(d.slots.longest)) - 1; bit >= 0; bit-- {
		next := slot.Add(1 << bit).Min(last)
		slot = tensor.Select(keys.At(next).Le(x), next, slot)
	}
	return slot
}

// slotAt returns the latest slot at each time.
func (d BreslowDist) slotAt(t tensor.Value) tensor.Value {
	return d.search(d.constant(d.slots.time).Mul(1-TieTolerance), t)
}

// scaled multiplies a value of each slot by the scale of its piece.
func (d BreslowDist) scaled(x []float64) tensor.Value {
	return d.logScales.Exp().At(d.constant(d.slots.piece)).Mul(x)
}

// cumulative returns the cumulative baseline hazard in each slot.
func (d BreslowDist) cumulative() tensor.Value {
	jumps := d.scaled(d.slots.jump)
	if len(d.slots.first) == 1 {
		return jumps.Cumsum(0)
	}
	sums := jumps.Convert(tensor.F64).Cumsum(0) // the earlier strata cancel, which single precision would not survive
	return sums.Sub(sums.At(d.constant(d.slots.first).At(d.constant(d.slots.stratum)))).Convert(jumps.DType())
}

// hazardUntil returns the cumulative baseline hazard at t, given its value in each slot.
func (d BreslowDist) hazardUntil(t, cumulative tensor.Value) tensor.Value {
	return cumulative.At(d.slotAt(t)).Add(t.Sub(d.Baseline.End).Max(0.0).Mul(d.slots.meanRate))
}

// sinceEntry subtracts the cumulative baseline hazard at Entry.
func (d BreslowDist) sinceEntry(hazard tensor.Value) tensor.Value {
	if !d.Entry.IsValid() {
		return hazard
	}
	return hazard.Sub(d.hazardUntil(d.Entry, d.cumulative()))
}

func (d BreslowDist) LogProb(t tensor.Value) tensor.Value {
	t = d.constant(t)
	logRates := d.logScales.At(d.constant(d.slots.piece)).Add(d.constant(d.slots.rate).Log())
	logRate := tensor.Select(t.Gt(d.Baseline.End*(1+TieTolerance)), d.constant(d.slots.meanRate).Log(), logRates.At(d.slotAt(t)))
	exposure := d.sinceEntry(d.hazardUntil(t, d.cumulative().Sub(d.scaled(d.slots.spared))))
	return tensor.Select(t.Ge(0.0), logRate.Add(d.Ratio.Log()).Sub(exposure.Mul(d.Ratio)), math.Inf(-1))
}

func (d BreslowDist) LogSF(t tensor.Value) tensor.Value {
	if t = d.constant(t); d.Entry.IsValid() {
		t = t.Max(d.Entry)
	}
	return d.sinceEntry(d.hazardUntil(t, d.cumulative())).Mul(d.Ratio).Neg()
}

func (d BreslowDist) LogCDF(t tensor.Value) tensor.Value { return special.Log1mExp(d.LogSF(t).Neg()) }
func (d BreslowDist) CDF(t tensor.Value) tensor.Value    { return d.LogSF(t).Expm1().Neg() }

// Sample inverts the cumulative hazard. A draw is an event time of the row's stratum, or lies after Baseline.End.
func (d BreslowDist) Sample(k rng.Key, sample ...int) tensor.Value {
	cumulative := d.cumulative()
	level := k.Uniform(slices.Concat(sample, d.batch)...).Log().Neg().Div(d.Ratio)
	if d.Entry.IsValid() {
		level = level.Add(d.hazardUntil(d.Entry, cumulative))
	}
	survived := d.search(cumulative, level)
	beyond := tensor.Select(survived.Eq(d.constant(d.slots.last).At(d.stratum)), level.Sub(cumulative.At(survived)), 0.0)
	return d.constant(d.slots.until).At(survived).Add(beyond.Div(d.slots.meanRate))
}

// Survival returns the probability of surviving beyond a time of at most Baseline.End, without regard to Entry. It is
// quicker than LogSF, which searches the steps for each row.
func (d BreslowDist) Survival(t float64) tensor.Value {
	s := d.slots
	latest := slices.Clone(s.first)
	for k := range latest {
		for latest[k] < s.last[k] && s.time[latest[k]+1]*(1-TieTolerance) <= t {
			latest[k]++
		}
	}
	return d.cumulative().At(d.constant(latest)).At(d.stratum).Mul(d.Ratio).Neg().Exp()
}

// RestrictedMean returns the integral of the survival function from 0 to a horizon of at most Baseline.End, without
// regard to Entry. If a stratum has more than 32 steps, neighbouring ones are merged at their mean cumulative hazard. The
// error is of second order in the hazard within such a block: about 10⁻⁴ of the horizon.
func (d BreslowDist) RestrictedMean(horizon float64) tensor.Value {
	s := d.slots
	blocks := min(s.longest+1, 32)
	block, durations, totals := make([]int32, len(s.time)), make([]float64, len(s.time)), make([]float64, len(s.first)*blocks)
	for k, first := range s.first {
		n, _ := slices.BinarySearch(s.time[first:s.last[k]+1], horizon) // of the slots that begin before it
		for i := range n {
			slot := int(first) + i
			block[slot], durations[slot] = int32(k*blocks+i*blocks/n), min(s.until[slot], horizon)-s.time[slot]
			totals[block[slot]] += durations[slot]
		}
	}
	shares := make([]float64, len(durations))
	for slot, duration := range durations {
		if duration > 0 {
			shares[slot] = duration / totals[block[slot]]
		}
	}
	ofRows := func(x tensor.Value) tensor.Value { return x.Reshape(len(s.first), blocks).At(d.stratum) }
	means := d.constant(make([]float64, len(totals))).ScatterAdd(0, d.constant(block), d.cumulative().Mul(shares))
	return ofRows(means).Mul(d.Ratio.ExpandDims(-1)).Neg().Exp().Mul(ofRows(d.constant(totals))).Sum(-1)
}
