package prepared

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// failingTable fails one read.
type failingTable struct {
	shards.Table
	next chan error // capacity 1
}

func (t failingTable) Read(ctx context.Context, i int) (*shards.Shard, error) {
	select {
	case err := <-t.next:
		return nil, err
	default:
		return t.Table.Read(ctx, i)
	}
}

// TestFailedPassIsNoFinding fails the first read of each measurement in turn, and once only.
func TestFailedPassIsNoFinding(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	parts := &countParts{rows: pass.ShardRows + 1000}
	outline := orPanic(model.FunctionOf(countModel).NewOfParts(model.F64, "m", parts))
	for kernel, steps := range map[string][]plan.Measurement{
		"split":         {plan.AnalyseStructure, plan.SearchModes, plan.FitMap},
		plan.KernelAuto: {plan.ExpandRows},
	} {
		for _, step := range steps {
			m := orPanic(modeldata.OutOfCore(outline, parts, 1<<10, plan.Document{Text: []byte("{}")}))
			origin := failingTable{orPanic(m.Shards()), make(chan error, 1)}
			m.Rows = modeldata.RowsOf(orPanic(shards.Cache(origin, ""))) // without a file, so that every read goes to the origin
			cfg := plan.DefaultConfig()
			cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", kernel, new(uint64)
			b := &builder{Sampler: orPanic(compile(cfg, m))}
			err := b.deriveFacts()
			for err == nil {
				if b.Plan = orPanic(plan.Decide(b.given, b.facts)); b.Next == step || b.Next == plan.Nothing {
					break
				}
				err = b.measure()
			}
			if err != nil {
				t.Fatal(err)
			}
			b.Next = step
			origin.next <- shards.ErrOtherRows
			if err := b.measure(); !errors.Is(err, shards.ErrOtherRows) {
				t.Errorf("measurement %v of %s ends with %v", step, kernel, err)
			}
			if err := b.explorer.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// TestLackOfMemoryIsNoRefusal has a trouble that is not one of a read.
func TestLackOfMemoryIsNoRefusal(t *testing.T) {
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", "split", new(uint64)
	m := orPanic(model.NewIn(model.F64, "m", crossedModel, crossedData(270_000, 3)))
	b := &builder{Sampler: orPanic(compile(cfg, modeldata.Model{Model: m}))}
	if err := b.deriveFacts(); err != nil {
		t.Fatal(err)
	}
	d := orPanic(b.Posterior())
	d.Rows = nil
	d.Tall.Pass = func([][]float64) ([]float64, [][]float64, error) { return nil, nil, syscall.ENOMEM }
	if err := errors.Join(b.decide(), b.explorer.Close()); !errors.Is(err, syscall.ENOMEM) {
		t.Errorf("the plan ends with %v", err)
	}
}
