package adapt

// Sizes of the windows of pooled warmup.
const (
	minWarmupForRounds    = 40 // a shorter warmup is a single window
	openingDraws          = 10 // like firstMoving: gives the scales to a factor of two
	leadShare             = 5  // the first fifth of a window is discarded, since it depends on the previous window
	roundDraws            = 10 // per chain; with 16 chains the mean acceptance rate has a standard error of about 0.02
	minRounds             = 2
	maxRounds             = 5
	probationDraws        = 50
	minWarmupForProbation = 400 // shortest warmup with a probation window, which then takes at most an eighth of it
)

// PooledSchedule returns the windows of a pooled warmup of n draws. In the opening window each chain adapts its own
// metric. Doubling windows follow, each split into a WindowFast (one fifth) and a WindowPooled; the last absorbs the
// remainder if the next would not fit. Then come ten draws to retune the step size, if the metric needs that, Newton
// rounds of ten draws and, if n ≥ 400, a probation of 50. A warmup of fewer than 40 draws is a single WindowPooled.
// Metrics that are EstimatedOnHost have a schedule of their own.
func (a Adaptation) PooledSchedule(n int) []Window {
	if n <= 0 {
		return nil
	}
	if n < minWarmupForRounds {
		return []Window{{0, n - 1, WindowPooled}}
	}
	if m, ok := a.Metric.find().(hostMetric); ok {
		return m.schedule(n)
	}
	windows := []Window{{0, openingDraws - 1, WindowOpening}}
	end := n
	for _, w := range a.finalWindows(0, n) {
		end -= w.Last + 1 - w.First
	}
	for at, size := openingDraws, 2*openingDraws; at < end; size *= 2 {
		if 3*size > end-at {
			size = end - at
		}
		lead := at + size/leadShare
		if lead > at {
			windows = append(windows, Window{at, lead - 1, WindowFast})
		}
		windows = append(windows, Window{lead, at + size - 1, WindowPooled})
		at += size
	}
	return append(windows, a.finalWindows(end, n)...)
}

// OpenWindows returns the number of leading windows whose decisions may omit late chains: those before the last metric
// update. Everything they decide is later estimated again from all chains.
func OpenWindows(windows []Window) int {
	n := len(windows)
	for n > 0 && windows[n-1].Kind != WindowPooled {
		n--
	}
	return max(n-1, 0)
}

func roundsOf(n int) int { return min(max(minRounds, n/10/roundDraws), maxRounds) }

func probationOf(n int) int {
	if n < minWarmupForProbation {
		return 0
	}
	return probationDraws
}

// finalWindows returns the windows after the last metric update of a warmup of n draws, starting at draw at.
func (a Adaptation) finalWindows(at, n int) []Window {
	var windows []Window
	if m, ok := a.Metric.find().(hostMetric); ok {
		return m.finalWindows(at, n)
	}
	if a.Metric.find().needsSearch() {
		windows = append(windows, Window{at, at + roundDraws - 1, WindowSettle})
		at += roundDraws
	}
	for range roundsOf(n) {
		windows = append(windows, Window{at, at + roundDraws - 1, WindowRound})
		at += roundDraws
	}
	if probationOf(n) > 0 {
		windows = append(windows, Window{at, at + probationDraws - 1, WindowProbation})
	}
	return windows
}

// Bounds of SuperchainSize.
const (
	minChainsForSuperchains = 64 // chains
	minSuperchains          = 16 // so that the variance between them has 15 degrees of freedom
)

// SuperchainSize returns how many chains of a pooled run share an initial position, for nested R-hat. It is 1 for fewer
// than 64 chains, and otherwise the largest power of two that divides chains and leaves at least 16 superchains.
func SuperchainSize(chains int) int {
	size := 1
	if chains >= minChainsForSuperchains {
		for chains%(2*size) == 0 && chains/(2*size) >= minSuperchains {
			size *= 2
		}
	}
	return size
}

// MinPooledChains is the number of chains from which warmup is pooled by default, for metrics that a chain can adapt by
// itself. With fewer chains pooling gains little, and without it a chain depends only on the seed and its index.
const MinPooledChains = 16
