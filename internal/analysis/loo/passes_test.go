package loo

import (
	"context"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/diag"
)

// TestPasses checks that processing the observations in several passes gives the same estimates, and that progress
// reports reach the total.
func TestPasses(t *testing.T) {
	const dir = "testdata/counts"
	d, err := results.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	s, err := FromRun(dir, d.Run())
	if err != nil {
		t.Fatal(err)
	}
	e, err := s.evaluation(d, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer e.close()
	elements, _, err := e.observed(0)
	if err != nil {
		t.Fatal(err)
	}
	estimate := func(ctx context.Context, elements []int, held int) (diag.Predictive, error) {
		p, err := s.passes(d, 0, held)
		if err != nil {
			t.Fatal(err)
		}
		defer p.close()
		if p.whole != (held >= 32) {
			t.Errorf("%d at a time: the window has %d rows", held, p.size)
		}
		loo, _, err := p.estimate(ctx, elements, 0.9)
		return loo, err
	}
	elements = slices.Delete(elements, 5, 16) // as if masked
	want, err := estimate(context.Background(), elements, 32)
	if err != nil {
		t.Fatal(err)
	}
	for _, most := range []int{1, 8, 29} {
		ctx, share := chain.WithProgress(context.Background())
		if got, err := estimate(ctx, elements, most); err != nil || len(got.Pointwise) != 19 || !reflect.DeepEqual(got.Pointwise, want.Pointwise) || got.ELPD != want.ELPD {
			t.Errorf("%d at a time: %v, want %v (%v)", most, got, want, err)
		}
		if done := share(); math.Abs(done-1) > 1e-9 {
			t.Errorf("%d at a time: %v is done at the end, want 1", most, done)
		}
	}
}
