package plan

// mapBudget returns the most gradients that an attempt to fit a transport map may take.
func mapBudget(transitions float64, dimension int, gradientSeconds float64) int {
	return int(min(max(3*transitions, 10_000), 1e9))
}
