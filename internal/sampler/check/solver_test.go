package check_test

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestSolverInLoopIsNotAnalysed checks that the search for a transport map gives up at the first dose of a population model.
func TestSolverInLoopIsNotAnalysed(t *testing.T) {
	m := stanModel(t, `functions { vector f(real t, vector y, real k) { return [-k * y[1], y[1] - y[2] / (1 + y[2])]'; } }
		parameters { vector[100] z; }
		model { z ~ std_normal(); for (s in 1:100) { vector[2] y = [0, 0]';
			for (dose in 1:6) { y = ode_rk45(f, y + 1, 0, {1}, exp(z[s]))[1]; 1 ~ normal(y, 1); } } }`)
	b, err := model.Compile(m.Model, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := structure.Analyse(b, m.Columns); err == nil || !strings.Contains(err.Error(), "through a solver") {
		t.Errorf("got %v, want a refusal that names the solver", err)
	}
}
