package dashboard

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// after returns the status of a run of four chains with the given number of draws each.
func after(draws int) *transport.RunStatus {
	return &transport.RunStatus{
		State: transport.Sampling, Committed: uint64(4 * draws), NestedRHat: math.NaN(),
		Parameters: []transport.ParameterStatus{{Name: "a", RHat: 1 + 1/float64(draws), ESS: float64(draws)}, {Name: "b", RHat: 1, ESS: float64(2 * draws)}},
	}
}

// TestHistory checks that a history keeps its first and last points, is in ascending order, and stays short.
func TestHistory(t *testing.T) {
	for _, n := range []int{0, 1, 2, 3, 239, 240, 241, 5000} {
		var h History
		for i := range n {
			h.Record(after(10*(i+1)), 4)
			h.Record(after(10*(i+1)), 4) // nothing new
		}
		if n > 0 {
			last := after(10*n + 1)
			last.State = transport.Complete
			h.Record(last, 4)
		}
		c := h.curves([]string{"a", "nobody"})
		if len(c.Draws) > 2*maxPoints || n > 0 && (c.Draws[0] != 10 || c.Draws[len(c.Draws)-1] != Number(10*n+1)) || n == 0 && len(c.Draws) > 0 {
			t.Fatalf("%d statuses: draws %v", n, c.Draws)
		}
		for i, draws := range c.Draws {
			if i > 0 && draws <= c.Draws[i-1] {
				t.Fatalf("%d statuses: draws %v do not ascend", n, c.Draws)
			}
			if c.ESS[i] != draws || c.Parameters[0].RHat[i] != 1+1/draws || !math.IsNaN(float64(c.Parameters[1].ESS[i])) {
				t.Fatalf("%d statuses: figures after %v draws: %v, %v", n, draws, c.ESS[i], c.Parameters[0].RHat[i])
			}
		}
	}
}

// TestBegin checks that Prepend adds only the points that precede the first one.
func TestBegin(t *testing.T) {
	var h, before History
	for _, draws := range []int{50, 60} {
		h.Record(after(draws), 4)
	}
	for _, draws := range []int{10, 30, 50, 55} {
		before.Record(after(draws), 4)
	}
	h.Prepend(&before)
	if got := h.curves(nil).Draws; len(got) != 4 || got[0] != 10 || got[1] != 30 || got[2] != 50 || got[3] != 60 {
		t.Errorf("draws %v, want 10 30 50 60", got)
	}
}

// TestChartEndsAtTile checks that the chart ends at the current status, although a long history records only some.
func TestChartEndsAtTile(t *testing.T) {
	var h History
	for draws := 10; draws < 5000; draws += 10 {
		s := after(draws)
		h.Record(s, 4)
		v := viewOf(&RunDetail{Status: s, Chains: 4, History: &h})
		if c, last := v.History, len(v.History.ESS)-1; c.ESS[last] != v.ESS || c.RHat[last] != v.RHat {
			t.Fatalf("after %d draws the tiles have %v and %v, the charts %v and %v", draws, v.ESS, v.RHat, c.ESS[last], c.RHat[last])
		}
	}
}
