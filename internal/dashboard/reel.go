package dashboard

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/store"
)

// reel has a part of the draws of some chains of a run, and reads on only what is new: so a page costs little, however long the run is. Its methods may be
// called from several goroutines.
type reel struct {
	chains []int // ascending

	mu    sync.Mutex // held while draws are read; guards the field below
	known map[string]*strand
	used  int // counts calls
}

// strand is what was read of one number of each draw.
type strand struct {
	read   int         // draws of each chain
	step   int         // every so manieth of them is kept
	values [][]float64 // by chain
	marked [][]float64 // those of draws that ended in a divergence, by chain: at most mostMarked
	used   int
}

// Bounds of a reel.
const (
	mostDraws   = 1000 // that are kept of a chain; half of them are dropped when there are more
	mostMarked  = 500  // of a chain
	mostStrands = 24
	readAtOnce  = 1 << 20 // numbers
)

func newReel(chains []int) *reel {
	slices.Sort(chains)
	return &reel{chains: slices.Compact(chains), known: map[string]*strand{}}
}

// sample is a part of the draws of some parameters, each with the same draws.
type sample struct {
	draws  int // that each chain has
	step   int // every so manieth is in values
	chains []int
	values [][][]float64 // by name, chain, draw
	marked [][][]float64 // draws that ended in a divergence, likewise
}

// show returns what there is now of some parameters, by their labels.
func (l *reel) show(ctx context.Context, r *store.Reader, names ...string) (*sample, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := r.Len(store.Sampling)
	out := &sample{draws: all, chains: l.chains}
	l.used++
	for _, name := range names {
		s := l.known[name]
		if s == nil || s.read > all { // it is the run of another lineage
			s = &strand{step: 1, values: make([][]float64, len(l.chains)), marked: make([][]float64, len(l.chains))}
			l.forget()
		}
		s.used = l.used
		if err := s.extend(ctx, r, name, l.chains, all); err != nil {
			return nil, err
		}
		l.known[name] = s
		out.step = s.step
		out.values, out.marked = append(out.values, copied(s.values)), append(out.marked, copied(s.marked))
	}
	return out, nil
}

// forget drops the strand that was not asked for for longest, where there are many. mu is held.
func (l *reel) forget() {
	if len(l.known) < mostStrands {
		return
	}
	oldest := ""
	for name, s := range l.known {
		if oldest == "" || s.used < l.known[oldest].used {
			oldest = name
		}
	}
	delete(l.known, oldest)
}

// copied returns slices that no later draw changes.
func copied(chains [][]float64) [][]float64 {
	out := make([][]float64, len(chains))
	for i, c := range chains {
		out[i] = slices.Clone(c)
	}
	return out
}

// extend reads the draws until end that were not read.
func (s *strand) extend(ctx context.Context, r *store.Reader, name string, chains []int, end int) error {
	at, err := elementOf(&r.Run().Schema, name)
	if err != nil {
		return err
	}
	part := store.Part{Phase: store.Sampling, Chains: chains, Elements: []store.Element{at}}
	if r.Run().Schema.SampleStats {
		part.Stats = []string{"diverging"}
	}
	for s.read < end {
		part.First, part.End = s.read, min(end, s.read+max(1, readAtOnce/len(chains)))
		x, err := r.Part(ctx, part)
		if err != nil {
			return err
		}
		s.take(x)
	}
	return nil
}

// take adds draws that follow those that were read: the number, and whether they ended in a divergence.
func (s *strand) take(x [][][]float64) {
	n := 0
	for c, draws := range x[0] {
		n = len(draws)
		for t, v := range draws {
			if (s.read+t)%s.step == 0 {
				s.values[c] = append(s.values[c], v)
			}
			if len(x) > 1 && x[1][c][t] != 0 && len(s.marked[c]) < mostMarked {
				s.marked[c] = append(s.marked[c], v)
			}
		}
	}
	s.read += n
	for (s.read+s.step-1)/s.step > mostDraws {
		s.step *= 2
		for c, kept := range s.values {
			half := kept[:0]
			for t := 0; t < len(kept); t += 2 {
				half = append(half, kept[t])
			}
			s.values[c] = half
		}
	}
}

// reels are those that were asked for lately. The zero value has none.
type reels struct {
	mu    sync.Mutex // guards the fields below
	all   map[string]*reel
	order []string // of their keys, the one that was asked for last at the end
}

// mostReels is how many there are at most, each of some megabytes.
const mostReels = 16

// of returns the reel of some chains of a run.
func (r *reels) of(run string, chains []int) *reel {
	key := fmt.Sprint(run, chains)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[string]*reel{}
	}
	if r.all[key] == nil {
		r.all[key] = newReel(chains)
	}
	r.order = append(slices.DeleteFunc(r.order, func(k string) bool { return k == key }), key)
	if len(r.order) > mostReels {
		delete(r.all, r.order[0])
		r.order = r.order[1:]
	}
	return r.all[key]
}
