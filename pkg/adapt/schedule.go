package adapt

// WindowKind says what is adapted in a window. Its value is the phase passed to a chain's program.
type WindowKind int32

// The kinds; 0 is sampling.
const (
	WindowFast   WindowKind = 1 // the step size
	WindowSlow   WindowKind = 2 // the step size; ends with a metric update and a step size search
	WindowFinal  WindowKind = 3 // the final step size
	WindowFirst  WindowKind = 4 // the step size, and the metric after each draw; ends with a step size search
	WindowMoving WindowKind = 5 // the step size, and the metric after each draw
)

// The kinds of pooled warmup, besides WindowFast. Each ends at a barrier.
const (
	WindowOpening   WindowKind = 6  // the step size and the chain's own metric; ends with a pooled metric and a search
	WindowPooled    WindowKind = 7  // the step size; ends by pooling it and the metric
	WindowSettle    WindowKind = 8  // the step size; ends by pooling it
	WindowRound     WindowKind = 9  // nothing: measures the acceptance rate at a fixed step size
	WindowProbation WindowKind = 10 // nothing: checks for outlying chains before sampling
)

// Barrier reports whether the chains of a run wait for a Decision at the end of the window.
func (k WindowKind) Barrier() bool { return k >= WindowOpening }

// AdaptsMetric reports whether the window adapts the metric, so that EndWindow must be called at its end.
func (k WindowKind) AdaptsMetric() bool { return k == WindowSlow || k.moving() }

// Searches reports whether Search must be called at the end of the window.
func (k WindowKind) Searches() bool { return k == WindowSlow || k == WindowFirst }

func (k WindowKind) moving() bool { return k == WindowFirst || k == WindowMoving }

// Windows returns the schedule of a warmup of n draws: PooledSchedule if Pooled is set, and otherwise the metric's own.
func (a Adaptation) Windows(n int) []Window {
	if a.Pooled {
		return a.PooledSchedule(n)
	}
	return a.chainMetric().windows(n)
}

// Window is an interval of warmup: draws First to Last inclusive, counted from 0.
type Window struct {
	First, Last int
	Kind        WindowKind
}

// Sizes of Stan's windows (Stan reference manual, section 15.2).
const (
	firstBuffer = 75
	lastBuffer  = 50
	firstSlow   = 25
)

// Schedule returns Stan's schedule for a warmup of n draws: an initial fast window, doubling slow windows and a final
// fast window. If n < 150, the first and last get 15 % and 10 %. A slow window absorbs the remainder if the next, twice
// as long, would not fit. There are no windows if n ≤ 0. Source: Stan, windowed_adaptation.hpp; NumPyro,
// build_adaptation_schedule.
func Schedule(n int) []Window {
	if n <= 0 {
		return nil
	}
	if n < MinMetricWarmup {
		return []Window{{0, n - 1, WindowFast}}
	}
	start, end, size := firstBuffer, lastBuffer, firstSlow
	if start+end+size > n {
		start, end = 15*n/100, n/10
		size = n - start - end
	}
	windows := []Window{{0, start - 1, WindowFast}}
	for at := start; at < n-end; {
		rest := n - end - at
		if 3*size > rest {
			size = rest
		}
		windows = append(windows, Window{at, at + size - 1, WindowSlow})
		at += size
		size *= 2
	}
	return append(windows, Window{n - end, n - 1, WindowFinal})
}

// Window sizes for a metric that is updated after every draw. Ten draws give the scales to a factor of two, which is
// enough to leave the initial position (nuts-rs, early_mass_matrix_switch_freq).
const (
	firstMoving = 10
	lastShare   = 10 // the last window is a tenth of warmup
)

// MovingSchedule returns the schedule for a warmup of n draws that updates the metric after every draw: doubling
// windows, then one for the step size only. The metric uses the current and the previous window, so it never rests on
// few draws and still forgets the initial position. A window absorbs the remainder if the next, twice as long, would
// not fit. Source: nuts-rs, adapt_strategy.rs, which uses other window lengths.
func MovingSchedule(n int) []Window {
	if n < MinMetricWarmup {
		return Schedule(n)
	}
	end := n - n/lastShare
	var windows []Window
	for at, size := 0, firstMoving; at < end; size *= 2 {
		if 3*size > end-at {
			size = end - at
		}
		windows = append(windows, Window{at, at + size - 1, WindowMoving})
		at += size
	}
	if len(windows) > 1 {
		windows[0].Kind = WindowFirst
	}
	return append(windows, Window{end, n - 1, WindowFast})
}

// MinMetricWarmup is the shortest warmup that adapts the metric, as in Stan.
const MinMetricWarmup = 20
