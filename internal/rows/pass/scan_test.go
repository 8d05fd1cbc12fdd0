package pass_test

import (
	"context"
	"reflect"
	"runtime"
	"sync"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
)

// observed calls a function before each read.
type observed struct {
	shards.Table
	beforeRead func()
}

func (o *observed) Read(ctx context.Context, i int) (*shards.Shard, error) {
	o.beforeRead()
	return o.Table.Read(ctx, i)
}

// TestParallelPassesShareAScan: passes that begin during another load only what they missed.
func TestParallelPassesShareAScan(t *testing.T) {
	const count, missed = 7, 3
	columns, _ := data(count*shards.Size-5, []float64{0, 0})
	rows := &observed{Table: table(t, columns), beforeRead: func() {}}
	h := must(pass.Local(wasm.Engine{}, regression(t, shards.Size), rows, 1))
	defer h.Close()
	orders := [...]pass.Order{pass.Value, pass.Value, pass.Value, pass.Gradient}
	evaluate := func(i int) []pass.Sum { return must(h.Sums(t.Context(), orders[i], [][]float64{{float64(i), 1}})) }
	var got, want [len(orders)][]pass.Sum
	for i := range orders {
		want[i] = evaluate(i)
	}

	var others sync.WaitGroup
	reads := 0
	rows.beforeRead = func() {
		reads++
		if reads != missed+1 {
			return
		}
		for i := 1; i < len(orders); i++ {
			others.Go(func() { got[i] = evaluate(i) })
		}
		for h.Waiting() < len(orders)-1 {
			runtime.Gosched()
		}
	}
	got[0] = evaluate(0)
	others.Wait()
	if !reflect.DeepEqual(got, want) || reads > count+missed {
		t.Errorf("got %v in %d reads, want %v in at most %d", got, reads, want, count+missed)
	}
}
