package loo

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/perdraw"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
)

// Draws computes the pointwise log likelihood in each draw and stores it as draws of the observed sites: in dir, which
// it replaces, or in memory for "". A masked site is flattened to its unmasked observations, with their indices as
// coordinates.
func (s *Source) Draws(ctx context.Context, d results.Draws, dir string) (results.Draws, error) {
	var places []int
	for i := range s.Sites() {
		places = append(places, i)
	}
	e, err := s.evaluation(d, places...)
	if err != nil {
		return nil, err
	}
	defer e.close()
	sites, elements := make([]store.Site, len(places)), make([][]int, len(places))
	for i := range places {
		sites[i] = s.describe(i)
		if elements[i], _, err = e.observed(i); err != nil {
			return nil, err
		}
		if len(elements[i]) < sites[i].Size() {
			sites[i] = flatten(sites[i], elements[i])
		}
	}
	run := *d.Run()
	run.Files, run.Schema, run.State, run.Digest = nil, store.Schema{Sites: sites}, store.Running, e.density.Digest()
	run.Cluster, run.Error, run.Warmup, run.MadeBy, run.StoppedAfter, run.Segments = "", "", nil, nil, "", 0
	run.Device = store.DeviceUsage{}
	run.Seconds, run.Counts, run.Created = store.Seconds{}, store.RunCounts{}, time.Now().UTC().Format(time.RFC3339)
	run.SetChecks(&store.Run{})
	run.ModeSearch = nil
	run.Settings = store.Settings{Chains: e.chains, Draws: e.draws, Thin: run.Settings.Thin, Precision: run.Settings.Precision, Engine: e.engine.Name()}
	if dir == "" {
		m := results.NewMemory(run)
		err := e.write(ctx, sites, elements, func() chain.Sink { return m })
		m.Run().State = store.Done
		return m, err
	}
	w, err := store.Create(dir, run, nil, true, store.Options{})
	if err != nil {
		return nil, err
	}
	state, cause := store.Done, e.write(ctx, sites, elements, func() chain.Sink { return results.NewRowWriter(w) })
	if cause != nil {
		state = store.Failed
	}
	if err := errors.Join(cause, w.Finish(state, cause, nil), w.Close()); err != nil {
		return nil, err
	}
	return results.Open(dir)
}

// maxBatchBytes is the size from which a chain's log densities are handed over, a resource bound.
const maxBatchBytes = 4 << 20

// write sends the log densities of the given elements of each site to one sink per chain, in order.
func (e *evaluation) write(ctx context.Context, sites []store.Site, elements [][]int, to func() chain.Sink) error {
	sinks, batches := make([]chain.Sink, e.chains), make([]chain.Batch, e.chains)
	for c := range batches {
		sinks[c], batches[c] = to(), chain.Batch{Chain: c, Values: make([][]byte, len(sites))}
	}
	return e.each(ctx, e.draws, 1, func(c, draw int, densities perdraw.Lane) error {
		b, held := &batches[c], 0
		for i := range sites {
			size, raw := sites[i].DType.Size(), densities.Raw(i)
			for _, at := range elements[i] {
				b.Values[i] = append(b.Values[i], raw[at*size:(at+1)*size]...)
			}
			held += len(b.Values[i])
		}
		isLast := draw == e.draws-1
		if b.Len++; b.Len < drawsPerTask && held < maxBatchBytes && !isLast {
			return nil
		}
		err := sinks[c].Append(b)
		b.First, b.Len = b.First+int64(b.Len), 0
		for i := range b.Values {
			b.Values[i] = b.Values[i][:0]
		}
		if isLast {
			b.Values, sinks[c] = nil, nil // only the chains in progress hold memory
		}
		return err
	})
}

// flatten returns a one-dimensional site with the given elements of another.
func flatten(of store.Site, elements []int) store.Site {
	dim := of.Name + "_dim_0"
	names := make([]string, len(elements))
	for i, at := range elements {
		names[i] = strconv.Itoa(at)
	}
	return store.Site{Name: of.Name, Shape: []int{len(elements)}, Dims: []string{dim}, Coords: map[string][]string{dim: names}, DType: of.DType, Kind: of.Kind}
}
