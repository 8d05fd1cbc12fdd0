package regression

import (
	"errors"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

func mustRefuse(t *testing.T, a *audit.Audit, run *bundle.Reduced, s *structure.Structure, o transportmap.Options) (r *transportmap.Refusal) {
	t.Helper()
	p, m := a.Heaviest()
	if _, err := Fit(p, m, run, s, o); !errors.As(err, &r) {
		t.Fatalf("got %v, want a refusal", err)
	}
	return r
}

// TestBudgetBoundsFailure ends the attempt in each of its parts. A promising map may exceed the budget.
func TestBudgetBoundsFailure(t *testing.T) {
	run, s := testmodels.Funnel()
	a, o := testmodels.DefaultAudit(t, run, s), testmodels.MapOptions(1)
	whole := mustFit(t, run, s, 1).Gradients
	for o.Budget = 1; o.Budget < whole/2; o.Budget = 2*o.Budget + 20 {
		if r := mustRefuse(t, a, run, s, o); !errors.Is(r, marginal.ErrTooLong) || r.Gradients > o.Budget {
			t.Errorf("budget %d: %d gradients: %v", o.Budget, r.Gradients, r)
		}
	}
	o.Budget = whole - 100
	p, m := a.Heaviest()
	if r, err := Fit(p, m, run, s, o); err != nil || r.Gradients != whole {
		t.Errorf("budget %d: got %+v: %v", o.Budget, r, err)
	}
}

// TestLimitKeepsAudit: a fit that gives way to a block map must leave the audit able to start its pilot chains.
func TestLimitKeepsAudit(t *testing.T) {
	run, s := testmodels.Funnel()
	a, o := testmodels.DefaultAudit(t, run, s), testmodels.MapOptions(1)
	want := testmodels.Must(a.InitialPositions(4))
	o.Limit = 400
	if r := mustRefuse(t, a, run, s, o); !errors.Is(r, marginal.ErrTooLong) || r.Gradients > o.Limit {
		t.Errorf("%d gradients: %v", r.Gradients, r)
	}
	if got, err := a.InitialPositions(4); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the starts are %v, and were %v: %v", got, want, err)
	}
}

func TestAcceptRefuses(t *testing.T) {
	run, s := testmodels.Funnel()
	o, slow := testmodels.MapOptions(1), errors.New("too slow")
	o.Accept = func(*transportmap.Result) error { return slow }
	if r := mustRefuse(t, testmodels.DefaultAudit(t, run, s), run, s, o); !errors.Is(r, slow) {
		t.Errorf("got %v", r)
	}
}

// TestFlatTailIsRefused has a scale with a plateau on each side of its mode.
func TestFlatTailIsRefused(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		u := c.Sample("scale", dist.LogNormal(1, 100)).Log()
		c.Factor("peak", u.Sub(1.0).Square().Mul(-0.5).LogAddExp(-7.0))
		c.Plate("i", 3).Sample("x", dist.Normal(u.Mul(4.0), 3))
	})
	s := testmodels.FirstGlobal(1, 3)
	mustRefuse(t, testmodels.DefaultAudit(t, run, s), run, s, testmodels.MapOptions(1))
}
