package chain

import (
	"github.com/drey-sampler/drey/internal/compiler/markov"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// largeArray is the array size from which a CPU evaluates data-dependent operations one lane at a time.
	largeArray = 256
	// cacheBytes is roughly the cache available to one core. With more data, memory traffic takes as long as computing.
	cacheBytes = 4 << 20
	// With more than one part in indexShare of the data in indices, gathers and scatter-adds take longer than reading,
	// and the chains' tables of effects would compete for the caches.
	indexShare = 8
	// maxCPUBatch chains share one read of the data. More gain little, and wait for each other.
	maxCPUBatch = 4
)

// BatchWidth returns the best Config.Batch for running some chains on wasm. It is a few if the data exceed the CPU's
// caches and are not mostly grouped rows, so that chains can share reads, and otherwise 0. XLA engines always batch.
func BatchWidth(columns []dataset.Column, chains int) int {
	bytes, indices := 0, 0
	for _, c := range columns {
		if bytes += len(c.Bytes); c.DType == tensor.I32 {
			indices += len(c.Bytes)
		}
	}
	if bytes < cacheBytes || chains < 2 || indices > bytes/indexShare {
		return 0
	}
	groups := (chains + maxCPUBatch - 1) / maxCPUBatch
	return (chains + groups - 1) / groups
}

// forDevice rewrites f for the engine's device. On a GPU or TPU, the forward algorithm of a hidden Markov model becomes
// a parallel (associative) scan.
func forDevice(eng engine.Engine, f *tensor.Func) (*tensor.Func, error) {
	if !engines.Of(eng).Device {
		return f, nil
	}
	return markov.Abreast(f)
}

// vectorize maps f over lanes in the form that suits the engine. Each lane gets the same bits as a single chain.
// hasRows says whether f may read rows of data.
func vectorize(eng engine.Engine, f *tensor.Func, width int, batched []bool, hasRows bool) (*tensor.Func, error) {
	var err error
	switch {
	case engines.Of(eng).Device:
		f, err = vmap.Predicated(f, width, batched)
	case engines.Of(eng).Vectorises() || !hasRows:
		f, err = vmap.Of(f, width, batched)
	default:
		f, err = vmap.ByLane(f, width, batched, largeArray)
	}
	if err != nil {
		return nil, err
	}
	return simplify.Exact(f), nil
}
