package regression

import (
	"fmt"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func TestThreadsChangeNoFit(t *testing.T) {
	for name, problem := range map[string]func() (*bundle.Reduced, *structure.Structure){
		"funnel": testmodels.Funnel,
		"many modes": func() (*bundle.Reduced, *structure.Structure) {
			return testmodels.RunOf(func(c *model.Context) {
				for i := range 3 {
					c.Factor(fmt.Sprint("modes", i), testmodels.TwoNormals(c.Sample(fmt.Sprint("theta", i), dist.Normal(0, 3)), 0.3))
				}
				c.Plate("i", 3).Sample("x", dist.StudentT(9, 0, 1))
			}), testmodels.FirstGlobal(3, 3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			run, s := problem()
			fit := fitAfterAudit(t, run, s)
			for o := testmodels.MapOptions(1); o.Budget < 4000; o.Budget = 3*o.Budget/2 + 77 {
				testmodels.CheckThreads(t, o, fit)
			}
		})
	}
	t.Run("spectral", func(t *testing.T) {
		run, s := testmodels.ManyFactors(func(c *model.Context) tensor.Value { return c.Sample("mu", dist.Normal(0, 2)) })
		testmodels.CheckThreads(t, testmodels.MapOptions(1), fitAfterAudit(t, run, s))
	})
}

// fitAfterAudit returns a function that fits a map after an audit with as many threads, and returns the audit's record too.
func fitAfterAudit(t *testing.T, run *bundle.Reduced, s *structure.Structure) func(transportmap.Options) (*transportmap.Result, any, error) {
	audits := map[int]*audit.Audit{}
	return func(o transportmap.Options) (*transportmap.Result, any, error) {
		if audits[o.Threads] == nil {
			options := testmodels.AuditOptions(run, 1)
			options.Threads = o.Threads
			audits[o.Threads] = testmodels.Audit(t, testmodels.Target(run, s), options)
		}
		a := audits[o.Threads]
		p, m := a.Heaviest()
		r, err := Fit(p, m, run, s, o)
		return r, testmodels.Must(a.Record()), err
	}
}
