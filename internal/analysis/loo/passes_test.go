package loo

import (
	"context"
	"math"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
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
	want, _, err := e.estimate(context.Background(), elements, 0.9, len(elements))
	if err != nil {
		t.Fatal(err)
	}
	for _, most := range []int{1, 7} {
		ctx, share := chain.WithProgress(context.Background())
		if got, _, err := e.estimate(ctx, elements, 0.9, most); err != nil || len(got.Pointwise) != 30 || !reflect.DeepEqual(got.Pointwise, want.Pointwise) || got.ELPD != want.ELPD {
			t.Errorf("%d at a time: %v, want %v (%v)", most, got, want, err)
		}
		if done := share(); math.Abs(done-1) > 1e-9 {
			t.Errorf("%d at a time: %v is done at the end, want 1", most, done)
		}
	}
}
