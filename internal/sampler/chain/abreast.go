package chain

import (
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/markov"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
	"github.com/drey-sampler/drey/pkg/tensor/vmap"
)

const (
	// largeArray is the number of elements from which on processors compute what depends on data lane by lane.
	largeArray = 256
	// cached is the bytes of data that a processor's core has near it, about: reading more of them takes as long as computing.
	cached = 4 << 20
	// mostAbreast chains share what a core reads. More of them gain little, and wait for each other.
	mostAbreast = 4
)

// Abreast returns how many of so many chains a call of an engine best advances at once, as Config.Batch has it: a few where they
// can share the reading of data that pass a processor's caches, else 0, one after another. It is for wasm; XLA's engines want all.
func Abreast(columns []dataset.Column, chains int) int {
	bytes := 0
	for _, c := range columns {
		bytes += len(c.Bytes)
	}
	if bytes < cached || chains < 2 {
		return 0
	}
	groups := (chains + mostAbreast - 1) / mostAbreast
	return (chains + groups - 1) / groups
}

// forDevice returns f in the form that suits what an engine computes on: a GPU or a TPU does the steps of a series of hidden states in pairs.
func forDevice(eng engine.Engine, f *tensor.Func) (*tensor.Func, error) {
	if name := eng.Name(); !strings.HasPrefix(name, "xla:") || name == "xla:cpu" {
		return f, nil
	}
	return markov.Abreast(f)
}

// overLanes returns the form of f over lanes, which keep the bits of a chain alone, that suits an engine.
func overLanes(eng engine.Engine, f *tensor.Func, width int, batched []bool) (*tensor.Func, error) {
	var err error
	if strings.HasPrefix(eng.Name(), "xla") {
		f, err = vmap.Of(f, width, batched)
	} else {
		f, err = vmap.ByLane(f, width, batched, largeArray)
	}
	if err != nil {
		return nil, err
	}
	return simplify.Exact(f), nil
}
