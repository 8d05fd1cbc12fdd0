package lockstep

// agreementSample is the number of elements that agreement tests. It bounds the serial work of a round.
const agreementSample = 32

// agreement estimates the share of the convergence tests that pass, from evenly spaced elements. The tests of the
// tuning count as one more, which has not passed, so the result is below 1. No decision depends on it.
func (e *ensemble) agreement() float64 {
	if e.lag() < 2 {
		return 0
	}
	elements := 1 + e.Dim // the log density and the position
	tested := min(elements, agreementSample)
	critical := e.driftThreshold()
	passed := 0
	for i := range tested {
		if e.stationary(i*elements/tested, critical) {
			passed++
		}
	}
	return float64(passed) / float64(tested+1)
}
