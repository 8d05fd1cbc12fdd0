package audit_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// wrongPoisson is a distribution of counts with an error in its log probability.
type wrongPoisson struct {
	dist.Distribution
	excess tensor.Value
}

func (d wrongPoisson) LogProb(x tensor.Value) tensor.Value {
	return d.Distribution.LogProb(x).Add(d.excess)
}

// TestArtefactsAreRejected gives the last element a far higher mode, 40 standard deviations out. It is believed only if nothing
// shows that the density is wrong there.
func TestArtefactsAreRejected(t *testing.T) {
	bump := func(x tensor.Value) tensor.Value { return x.Sub(40).Square().Div(-200).Exp().Mul(2000) }
	for name, c := range map[string]struct {
		add    func(c *model.Context, x tensor.Value)
		isMode bool
	}{
		"sound": {func(c *model.Context, x tensor.Value) { c.Factor("f", bump(x)) }, true},
		"at a kink": {func(c *model.Context, x tensor.Value) {
			c.Factor("f", x.Sub(40).Abs().Div(-4).Exp().Mul(2000))
		}, true},
		"probability above 1": {func(c *model.Context, x tensor.Value) {
			c.Observe("y", wrongPoisson{dist.Poisson(3), bump(x)}, 2)
		}, false},
		"wrong gradient": {func(c *model.Context, x tensor.Value) {
			c.Factor("f", bump(x).Add(bump(x.Sub(5)).StopGradient()))
		}, false},
	} {
		for _, size := range [][2]int{{2, 0}, {1, 5}} {
			n := size[0] + size[1]
			run := testmodels.RunOf(func(m *model.Context) { c.add(m, m.Plate("i", n).Sample("x", dist.Normal(0, 1)).At(n-1)) })
			a := testmodels.Audit(t, testmodels.Target(run, testmodels.FirstGlobal(size[0], size[1])), testmodels.AuditOptions(run, 1))
			problem, heaviest := a.Heaviest()
			modes := testmodels.Must(a.Record())
			isBelieved := problem.Joined(heaviest.Theta, heaviest.Mean)[n-1] > 10
			for _, other := range modes.Others {
				matters := !(float64(other.LogMassRatio) < modemass.Negligible)
				isBelieved = isBelieved || matters
			}
			if isBelieved != c.isMode || modes.NotMade != "" {
				t.Errorf("%s, %v parameters: got %+v", name, size, modes)
			}
		}
	}
}
