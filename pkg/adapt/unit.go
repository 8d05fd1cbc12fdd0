package adapt

import "github.com/drey-sampler/drey/pkg/tensor"

// unit is the metric that is never adapted.
type unit struct{}

func (unit) adapted() bool                                       { return false }
func (unit) full() bool                                          { return false }
func (unit) needsSearch() bool                                   { return false }
func (unit) windows(n int) []Window                              { return Schedule(n) }
func (unit) begin(tensor.Value) MovingMoments                    { return MovingMoments{} }
func (unit) update(l metricState, _, _ tensor.Value) metricState { return l }
func (unit) endWindow(l metricState) metricState                 { return l }
func (unit) pool(*pooledStats, []float64) []float64              { return nil }

// observe returns the moments of the positions, which the convergence check needs.
func (unit) observe(position tensor.Value) (positions, gradients Welford) {
	return newWelford(position, false), Welford{}
}

func (unit) m2Lengths(dim int) (positions, gradients int) { return dim, 0 }
