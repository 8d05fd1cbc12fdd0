package dashboard

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestTableOpensOnScalars: a group effect leads the table only if its final R-hat fails.
func TestTableOpensOnScalars(t *testing.T) {
	for _, c := range []struct {
		rhat  float64
		final bool
		want  string
	}{{1.004, true, "sigma z[7] z[1]"}, {1.2, false, "sigma z[7] z[1]"}, {1.2, true, "z[7] sigma z[1]"}} {
		status := &transport.RunStatus{Parameters: []transport.ParameterStatus{
			{Name: "sigma", RHat: 1.001, ESS: 900}, {Name: "z[1]", RHat: 1.002, ESS: 800}, {Name: "z[7]", RHat: c.rhat, ESS: 700},
		}}
		var names []string
		for _, p := range viewOf(&RunDetail{Status: status, Final: c.final, History: new(History)}).Parameters {
			names = append(names, p.Name)
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
