package records_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/records"
)

func shapes(c *model.Context, _ struct{}) {
	mu := c.Sample("mu", dist.Normal(0, 1))
	c.Plate("row", 2).Plate("column", 3).Sample("draw", dist.Normal(mu, 1))
	c.Deterministic("positive", mu.Gt(0))
	c.Deterministic("both", mu.Reshape(1).Gt([]float64{-1, 1}))
}

// TestRecords: all draws of all chains arrive once, in order, as the run has them, in records of a few thousand.
func TestRecords(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	post, err := drey.Sample(context.Background(), shapes, nil, drey.Chains(2), drey.Warmup(100), drey.Draws(5000), drey.Seed(1), drey.Out(dir))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := post.Close(); err != nil {
			t.Error(err)
		}
	}()
	r, err := records.Open(dir, records.Selection{Stats: true})
	if err != nil {
		t.Fatal(err)
	}
	mu, matrix, energy := post.Draws("mu"), post.Draws("draw"), post.SampleStats("energy")
	column := func(name string) int { return r.Schema().FieldIndices(name)[0] }
	if f := r.Schema().Field(column("site:draw")); f.Type.String() != "fixed_size_list<item: float64>[6]" || !strings.Contains(f.Metadata.String(), "3 2") {
		t.Errorf("the field of a matrix is %v", f)
	}
	chain, at := 0, 0
	for r.Next() {
		b := r.RecordBatch()
		for i := range int(b.NumRows()) {
			if at == 5000 {
				chain, at = chain+1, 0
			}
			x := mu.At(chain, at)
			rows := b.Column(column("site:draw")).(*array.FixedSizeList)
			elements := rows.ListValues().(*array.Float64)
			pairs := b.Column(column("both")).(*array.FixedSizeList).ListValues().(*array.Boolean)
			if b.Column(0).(*array.Int32).Value(i) != int32(chain) || b.Column(1).(*array.Int64).Value(i) != int64(at) ||
				b.Column(column("mu")).(*array.Float64).Value(i) != x || b.Column(column("energy")).(*array.Float64).Value(i) != energy.At(chain, at) ||
				elements.Value(6*i+5) != matrix.At(chain, at, 2, 1) || b.Column(column("positive")).(*array.Boolean).Value(i) != (x > 0) ||
				pairs.Value(2*i) != (x > -1) || pairs.Value(2*i+1) != (x > 1) {
				t.Fatalf("chain %d, draw %d is another", chain, at)
			}
			at++
		}
	}
	if r.Err() != nil || chain != 1 || at != 5000 {
		t.Errorf("the last draw is %d of chain %d: %v", at, chain, r.Err())
	}
	r.Release()
	if r.Err() != nil {
		t.Error(r.Err())
	}
}

func TestOpenRefuses(t *testing.T) {
	if _, err := records.Open(t.TempDir(), store.Selection{}); err == nil {
		t.Error("an empty directory is a run")
	}
}
