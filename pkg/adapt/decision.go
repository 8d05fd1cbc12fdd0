package adapt

import (
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/format/fields"
	"github.com/drey-sampler/drey/internal/numeric"
)

// Decision ends a window of pooled warmup for all chains of a run. It is self-contained: a chain applies it without
// recomputing anything.
type Decision struct {
	Windows []Window // the whole schedule, including past windows
	Window  int      // index of the window that ends; warmup is over after the last
	// StepSize is the step size of the next transition, and LogStepSize its logarithm.
	StepSize, LogStepSize float64
	// InverseMass is the inverse mass matrix: D variances, or D² elements in row-major order; nil for a fixed metric.
	InverseMass []float64
	Directions  []Direction // low-rank part of MetricLowRankDiagonal
	Search      bool        // each chain runs a step size search, starting from StepSize
	Rounds      NewtonState
	Converged   int     // number of consecutive converged windows, up to this one
	RHat        float64 // largest nested R-hat of the coordinates and the log density; NaN if chains are missing
	ESS         float64 // smallest effective sample size of the same, over the chains that reported
	// Suspects are the chains whose log density at the end of warmup is an outlier: they may be in a different mode. If
	// the metric is EstimatedOnHost, every decision lists them and they keep adapting independently (State.Apart).
	Suspects []int
	// Shared are the means of Report.Shared.
	Shared []float64
	// Points, after a warmup in lockstep, are the states of the chains from FirstPoint on: the log density, the position
	// and the gradient of each. Rows beyond the last chain describe the modes that warmup found.
	Points     [][]float64
	FirstPoint int
}

// NewtonState is the state of the Newton iteration on the step size at the end of warmup: the last round's log step
// size and acceptance rate, the slope of the rate, and the weighted sum of the estimates of the log step size with its
// total weight.
type NewtonState struct{ Count, LogStepSize, Rate, Slope, Weight, Sum float64 }

// Next returns the index of the next window, or len(d.Windows) if sampling follows.
func (d *Decision) Next() int { return d.Window + 1 }

// nextBarrier returns the first window at or after from that ends with a decision.
func nextBarrier(windows []Window, from int) (int, error) {
	for k := max(from, 0); k < len(windows); k++ {
		if windows[k].Kind.Barrier() {
			return k, nil
		}
	}
	return 0, fmt.Errorf("no decision is due after window %d of %d", from-1, len(windows))
}

const (
	decisionVersion   = 1    // of the encoding
	directionsVersion = 2    // of a decision with directions
	maxWindows        = 4096 // in a warmup
	// pointsBit is set in the version of a decision that ends with Points: FirstPoint, their length and their number, u32,
	// and then their elements, f64.
	pointsBit = 1 << 9
)

// Append appends the encoded decision to dst. The format is little-endian: version u32; the number of windows u32 and
// each window's first draw, last draw and kind, u32; Window u32; StepSize, LogStepSize, the fields of Rounds, RHat and
// ESS, f64 each; Search u32, 0 or 1; Converged u32; the length u32 and elements of InverseMass (f64) and of Suspects
// (u32). Version 2 adds the number of Directions u32 and each one's variance and vector, f64. See sharedBit and
// pointsBit for what may follow.
func (d *Decision) Append(dst []byte) []byte {
	c := fields.Writer(dst)
	version := uint32(decisionVersion)
	if len(d.Directions) > 0 {
		version = directionsVersion
	}
	if version = withShared(version, d.Shared); len(d.Points) > 0 {
		version |= pointsBit
	}
	c.U32(&version)
	d.code(c, version)
	return c.Out
}

// ParseDecision decodes what Append wrote. It returns an error for corrupt data or an unknown version.
func ParseDecision(b []byte) (*Decision, error) {
	c := fields.Reader(b)
	var version uint32
	if c.U32(&version); version&^(sharedBit|pointsBit) != decisionVersion && version&^(sharedBit|pointsBit) != directionsVersion {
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
	fields.List(c, &d.Windows, maxWindows, func(w *Window) {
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
		c.Fail(fmt.Errorf("invalid search flag %d", search))
	}
	if c.Reading {
		d.Search = search == 1
	}
	c.Int(&d.Converged)
	n := len(d.InverseMass)
	c.Int(&n)
	c.Floats(&d.InverseMass, n)
	fields.List(c, &d.Suspects, math.MaxInt32, c.Int)
	if version&^(sharedBit|pointsBit) == directionsVersion {
		fields.List(c, &d.Directions, maxRank, func(u *Direction) {
			c.F64(&u.Variance)
			c.Floats(&u.Vector, n)
		})
		if len(d.Directions) == 0 {
			c.Fail(errors.New("its low-rank part is empty"))
		}
	}
	codeShared(c, version, 1, func(int) *[]float64 { return &d.Shared })
	if version&pointsBit != 0 {
		d.codePoints(c)
	}
}

func (d *Decision) codePoints(c *fields.Coder) {
	width := 0
	if !c.Reading {
		width = len(d.Points[0])
	}
	c.Int(&d.FirstPoint)
	if c.Int(&width); width > 0 {
		fields.List(c, &d.Points, math.MaxInt32, func(p *[]float64) { c.Floats(p, width) })
	}
	if len(d.Points) == 0 {
		c.Fail(errors.New("its points are empty"))
	}
}

// check returns an error unless the windows are contiguous and all numbers are valid.
func (d *Decision) check() error {
	next := 0
	for i, w := range d.Windows {
		if w.First != next || w.Last < w.First || w.Last >= math.MaxInt32 || w.Kind < WindowFast || w.Kind > WindowProbation {
			return fmt.Errorf("window %d of a decision is invalid: draws %d to %d, kind %d", i, w.First, w.Last, w.Kind)
		}
		next = w.Last + 1
	}
	if d.Window < 0 || d.Window >= len(d.Windows) || !d.Windows[d.Window].Kind.Barrier() {
		return fmt.Errorf("a decision ends window %d of %d, which has no barrier", d.Window, len(d.Windows))
	}
	if !(d.StepSize > 0) || math.IsInf(d.StepSize, 0) || !isFinite(d.LogStepSize) {
		return fmt.Errorf("a decision has step size %v, logarithm %v", d.StepSize, d.LogStepSize)
	}
	for i, v := range d.InverseMass {
		if !isFinite(v) {
			return fmt.Errorf("element %d of a decision's inverse mass matrix is %v", i, v)
		}
	}
	for k, u := range d.Directions {
		if !(u.Variance > 0) || !isFinite(u.Variance) || !(math.Abs(numeric.Dot4(u.Vector, u.Vector)-1) < 1e-6) {
			return fmt.Errorf("direction %d of a decision has variance %v, and a squared length of %v", k, u.Variance, numeric.Dot4(u.Vector, u.Vector))
		}
	}
	return nil
}
