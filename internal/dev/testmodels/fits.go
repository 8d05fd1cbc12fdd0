package testmodels

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// This file runs audits and fits, and checks their results.

// Open compiles a model until the end of the test.
func Open(t *testing.T, run *bundle.Reduced, s *structure.Structure) *marginal.Density {
	t.Helper()
	d := Must(marginal.Open(t.Context(), nil, run, s))
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// Problem returns the problem of a model with the structure s.
func Problem(t *testing.T, run *bundle.Reduced, s *structure.Structure) *marginal.Problem {
	t.Helper()
	return marginal.NewProblem(Open(t, run, s), &run.Manifest, s)
}

// Target returns a model with the structure s, and without a cut or a subsample.
func Target(run *bundle.Reduced, s *structure.Structure) audit.Target {
	return audit.Target{Density: &density.Density{Model: run, Run: run}, Structure: s}
}

// TargetWithCut returns a model that has scaled effects, with the structure and the cut that a run would find.
func TargetWithCut(run *bundle.Reduced) audit.Target {
	target := Target(run, Must(structure.Analyse(run.Bundle, run.Columns)))
	target.Cut = Must(structure.FindCut(run.Bundle))
	return target
}

// AuditOptions are those of a run that stores all sites, with a shifted seed and about the default budget.
func AuditOptions(run *bundle.Reduced, seed uint64) audit.Options {
	budget := audit.Budget{Stage: 20_000, Optional: 4000, Scouts: 50_000}
	o := audit.Options{Seed: testseed.Shift(seed), Budget: budget, SubsampleBudget: budget}
	for _, site := range run.Manifest.Kept() {
		o.Sites = append(o.Sites, store.Site{Name: site.Name, Shape: site.Shape, Kind: store.Latent})
	}
	return o
}

// Audit runs an audit, which stays open until the end of the test.
func Audit(t *testing.T, target audit.Target, o audit.Options) *audit.Audit {
	t.Helper()
	a := Must(audit.Run(t.Context(), target, o))
	t.Cleanup(func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})
	return a
}

// DefaultAudit is Audit for Target and AuditOptions.
func DefaultAudit(t *testing.T, run *bundle.Reduced, s *structure.Structure) *audit.Audit {
	t.Helper()
	return Audit(t, Target(run, s), AuditOptions(run, 1))
}

// CheckSecondMode checks that the only other mode has the opposite sign in one element, and the given log mass ratio.
func CheckSecondMode(t *testing.T, modes *store.ModeSearch, site string, element int, logRatio, tolerance float64) {
	t.Helper()
	if len(modes.Others) != 1 {
		t.Fatalf("got the modes %+v", modes)
	}
	other := modes.Others[0]
	p := other.Parameters[0]
	if p.Site != site || p.Element != element || !(p.Main*p.Value < 0) || !(math.Abs(float64(other.LogMassRatio)-logRatio) < tolerance) {
		t.Errorf("got %+v, want the other sign of %s[%d] with the log mass ratio %.2f", other, site, element, logRatio)
	}
}

// MapOptions are those of a run of four chains, with a shifted seed.
func MapOptions(seed uint64) transportmap.Options {
	return transportmap.Options{TargetAccept: 0.8, Seed: testseed.Shift(seed), Chains: 4}
}

// CheckThreads requires the same map, refusal and count of gradients from any number of threads. What the fit has learnt
// about the modes must print the same too.
func CheckThreads(t *testing.T, o transportmap.Options, fit func(transportmap.Options) (_ *transportmap.Result, modes any, _ error)) {
	t.Helper()
	var want []any
	for _, o.Threads = range []int{1, 2, 7} {
		r, modes, err := fit(o)
		got := []any{r, fmt.Sprintf("%+v", modes), err}
		if err == nil {
			got = append(got, Must(r.Map.Encode()))
			r.Map = nil
		} else if !errors.As(err, new(*transportmap.Refusal)) {
			t.Fatal(err)
		}
		if want == nil {
			want = got
		} else if !reflect.DeepEqual(got, want) {
			t.Errorf("budget %d, %d threads: got %+v, %+v, %v\nwant %+v, %+v, %v", o.Budget, o.Threads, r, modes, err, want[0], want[1], want[2])
		}
	}
}
