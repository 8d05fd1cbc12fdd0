package chain_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestBatchWidth checks that chains are batched for large data, in packs of similar width.
func TestBatchWidth(t *testing.T) {
	small, large := []model.Column{{Bytes: make([]byte, 1<<20)}}, []model.Column{{Bytes: make([]byte, 3<<20)}, {Bytes: make([]byte, 1<<20)}}
	for _, c := range []struct {
		columns      []model.Column
		chains, want int
	}{{small, 8, 0}, {nil, 8, 0}, {large, 1, 0}, {large, 2, 2}, {large, 4, 4}, {large, 5, 3}, {large, 8, 4}, {large, 9, 3}} {
		if got := chain.BatchWidth(c.columns, c.chains); got != c.want {
			t.Errorf("%d chains: %d abreast, want %d", c.chains, got, c.want)
		}
	}
}

// TestGroupedRowsAreNotBatched checks that chains share reads only if few of the data are indices.
func TestGroupedRowsAreNotBatched(t *testing.T) {
	index := model.Column{DType: tensor.I32, Bytes: make([]byte, 1<<20)}
	for megabytes, want := range map[int]int{4: 0, 8: 2} {
		numbers := model.Column{DType: tensor.F64, Bytes: make([]byte, megabytes<<20)}
		if got := chain.BatchWidth([]model.Column{index, numbers}, 2); got != want {
			t.Errorf("%d MB of numbers: width %d, want %d", megabytes, got, want)
		}
	}
}
