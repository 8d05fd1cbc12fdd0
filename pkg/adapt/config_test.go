package adapt_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/adapt"
)

func TestValidate(t *testing.T) {
	if err := adapt.DefaultAdaptation().Validate(); err != nil {
		t.Error(err)
	}
	for name, spoil := range map[string]func(*adapt.Adaptation){
		"target 0":      func(a *adapt.Adaptation) { a.Step.TargetAcceptanceRate = 0 },
		"target 1":      func(a *adapt.Adaptation) { a.Step.TargetAcceptanceRate = 1 },
		"target NaN":    func(a *adapt.Adaptation) { a.Step.TargetAcceptanceRate = math.NaN() },
		"gamma 0":       func(a *adapt.Adaptation) { a.Step.Gamma = 0 },
		"final gamma 0": func(a *adapt.Adaptation) { a.Step.FinalGamma = 0 },
		"t0 negative":   func(a *adapt.Adaptation) { a.Step.T0 = -1 },
		"kappa 0.5":     func(a *adapt.Adaptation) { a.Step.Kappa = 0.5 },
		"metric":        func(a *adapt.Adaptation) { a.Metric = "diagonal" },
	} {
		a := adapt.DefaultAdaptation()
		spoil(&a)
		if a.Validate() == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// TestMetricNames checks that a metric's name and its stored value select the same kind, and that stored values are stable.
func TestMetricNames(t *testing.T) {
	for name, stored := range map[string]adapt.MetricKind{
		"dense-grad": "low-rank", "low-rank-diag": "directions", "dense": "dense", "diag-grad": "diag-grad",
	} {
		if adapt.MetricNamed(name) != stored || adapt.MetricNamed(string(stored)) != stored || stored.Name() != name {
			t.Errorf("%s is %q, and %q is named %s", name, adapt.MetricNamed(name), stored, stored.Name())
		}
	}
	if adapt.MetricNamed("sparse").Validate() == nil {
		t.Error("an unknown name is accepted")
	}
}
