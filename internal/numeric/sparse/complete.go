package sparse

import "math"

// AnalyseComplete returns the layout of the complete factor of a matrix whose entries are known, so it has no probes.
// It returns nil if the factor would have more than 2³⁰ entries.
func AnalyseComplete(g Graph) *Layout { return AnalyseWithin(g, math.MaxInt32/2) }

// AnalyseWithin is AnalyseComplete for a factor of at most limit entries.
func AnalyseWithin(g Graph, limit int) *Layout {
	order, ok := eliminationOrder(g, limit)
	if !ok {
		return nil
	}
	return newLayout(g, g, order, limit)
}
