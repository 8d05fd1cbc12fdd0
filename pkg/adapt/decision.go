package adapt

import (
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/fields"
)

// Decision ends a window of pooled warmup for all chains of a run. It is a result: who has it computes nothing again.
type Decision struct {
	Windows []Window // of the whole warmup, those that are over too
	Window  int      // the one that ends; warmup is over where it is the last
	// StepSize is that of the next transition, LogStepSize its logarithm.
	StepSize, LogStepSize float64
	// InverseMass is the inverse mass matrix: D variances, or D² elements row by row; nil for a metric that stays.
	InverseMass []float64
	Directions  []Direction // that stretch the variances: MetricDirections
	Search      bool        // each chain searches for a step size that suits the metric, from StepSize on
	Rounds      Rounds
	Converged   int     // windows in a row, this one the last, whose chains had converged
	RHat        float64 // largest nested R-hat of a position's elements and the log density in the window; NaN without all chains
	ESS         float64 // smallest effective sample size of them, of all chains that were there together
	// Suspects are the chains whose log density at the end of warmup was unlike that of the others: they may be in a mode of
	// their own. Where the metric is Decided all decisions have them, and they go on by themselves: Adaptation.Apart.
	Suspects []int
	// Shared are the means of Report.Shared.
	Shared []float64
}

// Rounds is what the rounds at the end of warmup have measured: the last one's log step size and acceptance rate, the slope of the
// rate, and the sums of weights and of weighted estimates of the log step size that has the target.
type Rounds struct{ Count, LogStepSize, Rate, Slope, Weight, Sum float64 }

// Next returns the number of the next window, len(d.Windows) for sampling.
func (d *Decision) Next() int { return d.Window + 1 }

// barrier returns the first window, from the given one on, that ends with a decision.
func barrier(windows []Window, from int) (int, error) {
	for k := max(from, 0); k < len(windows); k++ {
		if windows[k].Kind.Barrier() {
			return k, nil
		}
	}
	return 0, fmt.Errorf("no decision is due after window %d of %d", from-1, len(windows))
}

const (
	decisionVersion   = 1    // of what Append writes
	directionsVersion = 2    // of a decision with directions
	mostWindows       = 4096 // of a warmup
)

// Append appends the decision to dst. The format, little-endian: version u32; number of windows u32 and, of each, its first and
// last draw and kind, u32; Window u32; StepSize, LogStepSize, the numbers of Rounds, RHat and ESS, f64 each; Search u32, 0 or 1;
// Converged u32; the lengths u32 and elements of InverseMass, f64, and Suspects, u32. Version 2 goes on with the number of Directions u32 and,
// of each, its variance and its vector, f64. See sharedBit for what may follow.
func (d *Decision) Append(dst []byte) []byte {
	c := fields.Writer(dst)
	version := uint32(decisionVersion)
	if len(d.Directions) > 0 {
		version = directionsVersion
	}
	version = withShared(version, d.Shared)
	c.U32(&version)
	d.code(c, version)
	return c.Out
}

// ParseDecision reads what Append wrote. The error says that it is damaged or of another version.
func ParseDecision(b []byte) (*Decision, error) {
	c := fields.Reader(b)
	var version uint32
	if c.U32(&version); version&^sharedBit != decisionVersion && version&^sharedBit != directionsVersion {
		return nil, fmt.Errorf("a decision has version %d, this program reads %d and %d", version, decisionVersion, directionsVersion)
	}
	d := &Decision{}
	d.code(c, version)
	if err := c.End("a decision"); err != nil {
		return nil, err
	}
	return d, d.check()
}

func (d *Decision) code(c *fields.Coder, version uint32) {
	fields.List(c, &d.Windows, mostWindows, func(w *Window) {
		kind := uint32(w.Kind)
		c.Int(&w.First)
		c.Int(&w.Last)
		if c.U32(&kind); c.Reading {
			w.Kind = WindowKind(kind)
		}
	})
	c.Int(&d.Window)
	r := &d.Rounds
	for _, x := range []*float64{&d.StepSize, &d.LogStepSize, &r.Count, &r.LogStepSize, &r.Rate, &r.Slope, &r.Weight, &r.Sum, &d.RHat, &d.ESS} {
		c.F64(x)
	}
	search := uint32(0)
	if d.Search {
		search = 1
	}
	if c.U32(&search); search > 1 {
		c.Fail(fmt.Errorf("its search is %d", search))
	}
	if c.Reading {
		d.Search = search == 1
	}
	c.Int(&d.Converged)
	n := len(d.InverseMass)
	c.Int(&n)
	c.Floats(&d.InverseMass, n)
	fields.List(c, &d.Suspects, math.MaxInt32, c.Int)
	if version&^sharedBit == directionsVersion {
		fields.List(c, &d.Directions, mostDirections, func(u *Direction) {
			c.F64(&u.Variance)
			c.Floats(&u.Vector, n)
		})
		if len(d.Directions) == 0 {
			c.Fail(errors.New("it has no directions"))
		}
	}
	codeShared(c, version, 1, func(int) *[]float64 { return &d.Shared })
}

// check returns an error unless the windows follow one another and the numbers can be used.
func (d *Decision) check() error {
	next := 0
	for i, w := range d.Windows {
		if w.First != next || w.Last < w.First || w.Last >= math.MaxInt32 || w.Kind < WindowFast || w.Kind > WindowProbation {
			return fmt.Errorf("window %d of a decision, draws %d to %d of kind %d, can't be", i, w.First, w.Last, w.Kind)
		}
		next = w.Last + 1
	}
	if d.Window < 0 || d.Window >= len(d.Windows) || !d.Windows[d.Window].Kind.Barrier() {
		return fmt.Errorf("a decision is about window %d of %d, which has none", d.Window, len(d.Windows))
	}
	if !(d.StepSize > 0) || math.IsInf(d.StepSize, 0) || !isNumber(d.LogStepSize) {
		return fmt.Errorf("a decision has step size %v, logarithm %v", d.StepSize, d.LogStepSize)
	}
	for i, v := range d.InverseMass {
		if !isNumber(v) {
			return fmt.Errorf("element %d of a decision's inverse mass matrix is %v", i, v)
		}
	}
	for k, u := range d.Directions {
		if !(u.Variance > 0) || !isNumber(u.Variance) || !(math.Abs(dot(u.Vector, u.Vector)-1) < 1e-6) {
			return fmt.Errorf("direction %d of a decision has variance %v, and a squared length of %v", k, u.Variance, dot(u.Vector, u.Vector))
		}
	}
	return nil
}
