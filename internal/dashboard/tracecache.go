package dashboard

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/store"
)

// traceCache holds thinned draws of some chains of a run and reads only new draws, so a request is cheap however long
// the run is. It is safe for concurrent use.
type traceCache struct {
	chains []int // ascending

	mu    sync.Mutex // held while draws are read; guards the field below
	known map[string]*series
	used  int // logical clock for LRU eviction
}

// series is the cached trace of one parameter.
type series struct {
	read      int         // draws of each chain
	step      int         // thinning interval
	values    [][]float64 // by chain
	divergent [][]float64 // divergent draws by chain, at most maxDivergent each
	used      int
}

// Limits of a traceCache.
const (
	maxDraws     = 1000 // per chain; beyond it the thinning interval doubles
	maxDivergent = 500  // of a chain
	maxSeries    = 24
	readAtOnce   = 1 << 20 // numbers
)

func newTraceCache(chains []int) *traceCache {
	slices.Sort(chains)
	return &traceCache{chains: slices.Compact(chains), known: map[string]*series{}}
}

// traces holds the same thinned draws of several parameters.
type traces struct {
	draws     int // per chain, before thinning
	step      int // thinning interval
	chains    []int
	values    [][][]float64 // by name, chain, draw
	divergent [][][]float64 // divergent draws, indexed likewise
}

// get returns the current traces of some parameters, by their labels.
func (l *traceCache) get(ctx context.Context, r *store.Reader, names ...string) (*traces, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := r.Len(store.Sampling)
	out := &traces{draws: all, chains: l.chains}
	l.used++
	for _, name := range names {
		s := l.known[name]
		if s == nil || s.read > all { // the run was restarted
			s = &series{step: 1, values: make([][]float64, len(l.chains)), divergent: make([][]float64, len(l.chains))}
			l.evict()
		}
		s.used = l.used
		if err := s.extend(ctx, r, name, l.chains, all); err != nil {
			return nil, err
		}
		l.known[name] = s
		out.step = s.step
		out.values, out.divergent = append(out.values, cloneChains(s.values)), append(out.divergent, cloneChains(s.divergent))
	}
	return out, nil
}

// evict drops the least recently used series if the cache is full. mu must be held.
func (l *traceCache) evict() {
	if len(l.known) < maxSeries {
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

// cloneChains returns a deep copy, which later draws don't change.
func cloneChains(chains [][]float64) [][]float64 {
	out := make([][]float64, len(chains))
	for i, c := range chains {
		out[i] = slices.Clone(c)
	}
	return out
}

// extend reads the new draws before end.
func (s *series) extend(ctx context.Context, r *store.Reader, name string, chains []int, end int) error {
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
		s.add(x)
	}
	return nil
}

// add appends new draws: x[0] has their values, and x[1], if present, their divergence flags.
func (s *series) add(x [][][]float64) {
	n := 0
	for c, draws := range x[0] {
		n = len(draws)
		for t, v := range draws {
			if (s.read+t)%s.step == 0 {
				s.values[c] = append(s.values[c], v)
			}
			if len(x) > 1 && x[1][c][t] != 0 && len(s.divergent[c]) < maxDivergent {
				s.divergent[c] = append(s.divergent[c], v)
			}
		}
	}
	s.read += n
	for (s.read+s.step-1)/s.step > maxDraws {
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

// traceCaches is an LRU cache of traceCache values. The zero value is empty.
type traceCaches struct {
	mu    sync.Mutex // guards the fields below
	all   map[string]*traceCache
	order []string // keys, the most recently used last
}

// maxTraceCaches bounds their number; each takes a few megabytes.
const maxTraceCaches = 16

// of returns the cache for some chains of a run.
func (r *traceCaches) of(run string, chains []int) *traceCache {
	key := fmt.Sprint(run, chains)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[string]*traceCache{}
	}
	if r.all[key] == nil {
		r.all[key] = newTraceCache(chains)
	}
	r.order = append(slices.DeleteFunc(r.order, func(k string) bool { return k == key }), key)
	if len(r.order) > maxTraceCaches {
		delete(r.all, r.order[0])
		r.order = r.order[1:]
	}
	return r.all[key]
}
