package chain

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// layout locates the parts of a chain among the parameters and results of the run program. Its numbers are indices into
// params; -1 marks a part that the chain does not have.
type layout struct {
	params []tensor.Param // of the chain
	state  []int          // those that persist between calls, in order
	kernel []int          // the kernel's, which come first
	adapt  []int          // the adaptation's, which follow

	dimension int        // of the position
	lifetimes []lifetime // by index into state
	needs     []lifetime // the same, whatever the dimension

	draw, row, skipped, leapfrogs, divergences, running int
	position, logDensity, gradient                      int // at the current point

	stepSize, center, average, error, factor         int   // of adapt.State
	acceptanceRate                                   int   // pooled warmup's mean over the window
	window                                           []int // all window statistics
	densityMoments, positionMoments, gradientMoments momentParts
	full, fullFactor                                 int // of adapt.DenseFactor
	diverged, along                                  int // of adapt.WindowStats
	apart                                            int // of adapt.State
	directions, stretch, vectors                     int // of adapt.Directions
	recentPositions, recentGradients                 int // of adapt.RecentDraws

	told, shared int // of kernels.PooledState

	open, values, answer int // of kernels.HostRequest
	left                 int // see stepsLeft; -1 without a stagedDensity
	fetch                fetchLayout

	loss, steps int // of svi.ProgressReport

	positions int   // of the buffers
	stats     []int // likewise, per Program.Statistics
}

// momentParts locates the fields of an adapt.Welford.
type momentParts struct{ count, mean, m2 int }

// layoutOf computes a chain's layout. a holds the parts of its adaptation state that the host accesses.
func layoutOf[A any](p *kernels.Programs[kernels.Located, A], a adapt.State) *layout {
	values := tensor.Flatten(p.Chain)
	at := func(v tensor.Value) int { return slices.Index(values, v) }
	all := func(part any) (out []int) {
		for _, v := range tensor.Flatten(part) {
			out = append(out, at(v))
		}
		return out
	}
	moments := func(w adapt.Welford) momentParts { return momentParts{at(w.Count), at(w.Mean), at(w.M2)} }

	x := p.Chain
	place, n, b := x.State.Current(), x.Counts, x.Buffers
	l := &layout{
		params: p.Run.In[kernels.ControlInputs : kernels.ControlInputs+len(values)], kernel: all(x.State), adapt: all(x.Adapt),
		draw: at(n.Draw), row: at(n.Row), skipped: at(n.Skipped), leapfrogs: at(n.Leapfrogs), divergences: at(n.Divergences),
		running: at(x.Running), position: at(place.Position), logDensity: at(place.LogDensity), gradient: at(place.Gradient),
		stepSize: at(a.StepSize), center: at(a.Step.Center), average: at(a.Step.Average), error: at(a.Step.Error), factor: at(a.Factor),
		acceptanceRate: at(a.Window.AcceptanceRate), window: all(a.Window),
		densityMoments: moments(a.Window.LogDensity), positionMoments: moments(a.Window.Positions), gradientMoments: moments(a.Window.Gradients),
		apart: at(a.Apart), diverged: at(a.Window.Divergences), along: at(a.Window.Along), full: at(a.Full.On), fullFactor: at(a.Full.Factor), positions: at(b.Positions),
		directions: at(a.Directions.Count), stretch: at(a.Directions.Stretch), vectors: at(a.Directions.Vectors),
		recentPositions: at(a.Window.Recent.Positions), recentGradients: at(a.Window.Recent.Gradients),
	}
	for _, v := range b.Stats.Values() {
		l.stats = append(l.stats, at(v))
	}
	l.loss, l.steps = progressIndex(l.params, "Loss"), progressIndex(l.params, "Steps")
	l.open, l.values, l.answer, l.left = -1, -1, -1, -1
	if s, ok := x.State.(kernels.Requester); ok {
		q := s.Asks()
		l.open, l.values, l.answer = at(q.Open), at(q.Values), at(q.Answer)
	}
	l.told, l.shared = -1, -1
	if s, ok := x.State.(kernels.PooledState); ok {
		told, mean := s.Shared()
		l.told, l.shared = at(told), at(mean)
	}
	l.fetch.open = -1
	if s, ok := x.State.(kernels.Fetcher); ok {
		if f, held := s.Fetches(); f.Open.IsValid() {
			l.fetch = fetchLayout{at(f.Open), at(f.Index), at(f.Ahead), at(held), all(b.Held.Rows), all(b.Held.Fresh)}
		}
	}
	buffers := all(b)
	for i := range values {
		if !slices.Contains(buffers, i) {
			l.state = append(l.state, i)
		}
	}
	l.dimension, l.lifetimes = place.Position.Dim(0), make([]lifetime, len(l.state))
	l.needs = make([]lifetime, len(l.state))
	l.limit(slices.Concat(l.window, all(a.Moments)), duringWarmup)
	if onlyPointPersists(x.State) {
		l.limit(l.kernel, withinTransition)
		l.limit(all(place), always)
		if l.shared >= 0 {
			l.limit([]int{l.shared}, always)
		}
	}
	return l
}

// donations lets the engine update all parts of a chain in place.
func (l *layout) donations() []engine.Donation {
	return donateAll(kernels.ControlInputs, len(l.params))
}

// part converts an index into params to an index into the chain's state.
func (l *layout) part(param int) int {
	k, found := slices.BinarySearch(l.state, param)
	if !found {
		panic("chain: no part of the state has this index")
	}
	return k
}

// sparse reports whether part k of a chain's state is large, and usually absent or ending in zeros.
func (l *layout) sparse(k int) bool {
	i := l.state[k]
	return i == l.vectors || i == l.recentPositions || i == l.recentGradients || l.lifetimes[k] != always
}

// dtype returns the type of part k of a chain's state.
func (l *layout) dtype(k int) tensor.DType { return l.params[l.state[k]].DType }

// size returns the size of params[i] in bytes.
func (l *layout) size(i int) int { return engine.SizeOf(l.params[i]) }
