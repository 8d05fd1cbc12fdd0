package monitor

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// divergenceTracker records where divergent trajectories start, which is the previous draw of the same chain, and a
// sample of all draws to compare them with. Both depend only on the blocks added, not on how the chains' blocks are
// interleaved.
type divergenceTracker struct {
	names    []string
	at       []element   // the tracked parameters
	last     [][]float64 // each chain's last draw, or nil
	all      sample
	starts   sample
	latest   []transport.DivergencePoint
	count    uint64                      // number of starts seen
	cached   []transport.DivergencePlace // cached result, computed when count was cachedAt
	cachedAt uint64
}

// Limits of a divergenceTracker.
const (
	maxTracked  = 100  // parameters
	maxSampled  = 1024 // draws, and starts of divergent trajectories
	latestShown = 8    // divergences
)

// newDivergenceTracker tracks the parameters of the smallest sites if there are many, because hyperparameters are
// rarely large.
func newDivergenceTracker(names []string, at []element, chains int) *divergenceTracker {
	sizes := map[int]int{}
	for _, e := range at {
		sizes[e.column]++
	}
	order := make([]int, len(at))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(sizes[at[a].column], sizes[at[b].column]) })
	order = order[:min(len(order), maxTracked)]
	slices.Sort(order)
	p := &divergenceTracker{last: make([][]float64, chains), all: newSample(), starts: newSample()}
	for _, i := range order {
		p.names, p.at = append(p.names, names[i]), append(p.at, at[i])
	}
	return p
}

// observe adds a post-warmup block.
func (p *divergenceTracker) observe(b *store.Block) {
	for c := range b.Chains {
		chain := b.Chain + c
		for d := range b.Draws {
			row, draw := c*b.Draws+d, uint64(b.First)+uint64(d)
			if b.Columns[scalar.Diverging][row] != 0 {
				before := p.last[chain]
				if d > 0 {
					before = p.read(b, row-1)
				}
				p.diverged(uint32(chain), draw, before)
			}
			if number := uint64(chain) + draw; p.all.wants(number) { // treats all chains alike, whatever their index
				p.all.add(number, p.read(b, row))
			}
		}
		if b.Draws > 0 {
			p.last[chain] = p.read(b, (c+1)*b.Draws-1)
		}
	}
}

// diverged records a divergent trajectory. One at a chain's first draw started in warmup, so its start is unknown.
func (p *divergenceTracker) diverged(chain uint32, draw uint64, start []float64) {
	if start == nil {
		return
	}
	if number := uint64(chain) + draw; p.starts.wants(number) {
		p.starts.add(number, start)
	}
	p.count++
	p.latest = append(p.latest, transport.DivergencePoint{Chain: chain, Draw: draw, Position: start})
	p.latest = p.latest[max(0, len(p.latest)-latestShown):]
}

// read returns the tracked parameters of one draw in a block.
func (p *divergenceTracker) read(b *store.Block, row int) []float64 {
	out := make([]float64, len(p.at))
	for i, e := range p.at {
		e.read(out[i:i+1:i+1], b, row, row+1)
	}
	return out
}

// describe writes to a status the latest divergences and the parameters in whose tails they cluster.
func (p *divergenceTracker) describe(out *transport.RunStatus) {
	out.Names, out.Points = p.names, slices.Clone(p.latest)
	if p.cachedAt != p.count {
		p.cachedAt, p.cached = p.count, p.clustered()
	}
	out.Places = p.cached
}

// maxClustered is the maximum number of such parameters in a status.
const maxClustered = 8

func (p *divergenceTracker) clustered() (out []transport.DivergencePlace) {
	for i, name := range p.names {
		if x := diag.PlaceAmong(p.starts.column(i), [][]float64{p.all.column(i)}); x.Gathered() {
			out = append(out, transport.DivergencePlace{Name: name, Count: uint32(x.Count), Low: uint32(x.Low), High: uint32(x.High), Median: x.Median})
		}
	}
	slices.SortStableFunc(out, func(a, b transport.DivergencePlace) int { return cmp.Compare(max(b.Low, b.High), max(a.Low, a.High)) })
	return out[:min(len(out), maxClustered)]
}

// sample keeps the rows whose number is a multiple of a power of two, which doubles as rows accumulate. The result does
// not depend on the order in which they arrive.
type sample struct {
	every   uint64
	numbers []uint64
	rows    [][]float64
}

func newSample() sample { return sample{every: 1} }

func (s *sample) wants(number uint64) bool { return number%s.every == 0 }

func (s *sample) add(number uint64, row []float64) {
	s.numbers, s.rows = append(s.numbers, number), append(s.rows, row)
	for len(s.rows) > maxSampled && s.every < 1<<40 {
		s.every *= 2
		n := 0
		for i, number := range s.numbers {
			if s.wants(number) {
				s.numbers[n], s.rows[n] = number, s.rows[i]
				n++
			}
		}
		clear(s.rows[n:])
		s.numbers, s.rows = s.numbers[:n], s.rows[:n]
	}
}

func (s *sample) column(i int) []float64 {
	out := make([]float64, len(s.rows))
	for k, row := range s.rows {
		out[k] = row[i]
	}
	return out
}
