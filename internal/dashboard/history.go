package dashboard

import (
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/transport"
)

// mostPoints bounds a history: one that is full loses every other point.
const mostPoints = 240

// History is how the figures of a run came about, a point for each number of draws at which it was looked at. Its methods may be called from several
// goroutines. The zero value is empty.
type History struct {
	replay sync.Once // of what there was before the first point

	mu     sync.Mutex // guards the fields below
	points []point
	every  float64 // draws that points are apart at least
}

// point is what was known when each chain had so many draws.
type point struct {
	draws, seconds    float64
	rhat, nested, ess float64
	parameters        map[string]figures // the worst ones
}

type figures struct{ rhat, ess float64 }

// Take takes a status of a run of so many chains, unless it has no more draws than the one before.
func (h *History) Take(s *transport.RunStatus, chains int) {
	if s.Committed == 0 || len(s.Parameters) == 0 {
		return
	}
	draws := float64(s.Committed) / float64(max(1, chains))
	h.mu.Lock()
	defer h.mu.Unlock()
	if n := len(h.points); n > 0 && draws < h.points[n-1].draws { // it was made anew
		h.points, h.every = nil, 0
	} else if n > 0 && draws < h.points[n-1].draws+math.Max(h.every, 1e-9) {
		if draws > h.points[n-1].draws && s.State.Ended() { // the last one counts
			h.points = append(h.points, pointOf(s, draws))
		}
		return
	}
	h.points = append(h.points, pointOf(s, draws))
	if len(h.points) <= mostPoints {
		return
	}
	thinned := h.points[:0]
	for i := 0; i < len(h.points); i += 2 {
		thinned = append(thinned, h.points[i])
	}
	clear(h.points[len(thinned):])
	h.points = thinned
	h.every = (h.points[len(thinned)-1].draws - h.points[0].draws) / float64(len(thinned)-1)
}

// whole reports whether the history goes back to the first draws, nearly.
func (h *History) whole(m *transport.Manifest) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.points) > 0 && h.points[0].draws <= float64(4*m.Block)
}

// Begin puts what another history has in front of the first point.
func (h *History) Begin(before *History) {
	before.mu.Lock()
	points := slices.Clone(before.points)
	before.mu.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.points) > 0 {
		first := h.points[0].draws
		points = slices.DeleteFunc(points, func(p point) bool { return p.draws >= first })
	}
	h.points = append(points, h.points...)
}

func pointOf(s *transport.RunStatus, draws float64) point {
	rhat, ess := worst(s)
	p := point{draws: draws, seconds: s.Seconds, rhat: rhat, nested: s.NestedRHat, ess: ess, parameters: map[string]figures{}}
	for i := range s.Parameters {
		x := &s.Parameters[i]
		p.parameters[x.Name] = figures{x.RHat, x.ESS}
	}
	return p
}

// worst returns the largest R-hat and the smallest effective sample size of a parameter, NaN while they are not known.
func worst(s *transport.RunStatus) (rhat, ess float64) {
	rhat, ess = math.NaN(), math.NaN()
	for _, p := range s.Parameters {
		if !(p.RHat <= rhat) && !math.IsNaN(p.RHat) {
			rhat = p.RHat
		}
		if !(p.ESS >= ess) && !math.IsNaN(p.ESS) {
			ess = p.ESS
		}
	}
	return rhat, ess
}

// curves are a history as the page draws it, by column.
type curves struct {
	Draws      []Number `json:"draws"`
	Seconds    []Number `json:"seconds"`
	RHat       []Number `json:"rhat"`
	Nested     []Number `json:"nested"`
	ESS        []Number `json:"ess"`
	Parameters []curve  `json:"parameters"`
}

// curve is that of a parameter.
type curve struct {
	Name string   `json:"name"`
	RHat []Number `json:"rhat"`
	ESS  []Number `json:"ess"`
}

// curves returns the history, with some parameters of their own.
func (h *History) curves(names []string) *curves {
	h.mu.Lock()
	points := slices.Clone(h.points)
	h.mu.Unlock()
	out := &curves{Parameters: make([]curve, len(names))}
	for _, p := range points {
		out.Draws, out.Seconds = append(out.Draws, Number(p.draws)), append(out.Seconds, Number(p.seconds))
		out.RHat, out.Nested, out.ESS = append(out.RHat, Number(p.rhat)), append(out.Nested, Number(p.nested)), append(out.ESS, Number(p.ess))
		for i, name := range names {
			c, x := &out.Parameters[i], figures{math.NaN(), math.NaN()}
			if f, ok := p.parameters[name]; ok { // else it was not among the worst
				x = f
			}
			c.Name, c.RHat, c.ESS = name, append(c.RHat, Number(x.rhat)), append(c.ESS, Number(x.ess))
		}
	}
	return out
}
