package kubernetes

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// hungryModel is a Gaussian process whose chains need 4.2 GiB with hungryRows rows.
const hungryModel, hungryRows = `data { int N; array[N] real x; vector[N] y; }
parameters { real<lower=0> rho; real<lower=0> alpha; real<lower=0> sigma; vector[N] z; }
model {
  matrix[N, N] L = cholesky_decompose(add_diag(gp_exp_quad_cov(x, alpha, rho), 1e-6));
  rho ~ inv_gamma(5, 5); alpha ~ normal(0, 1); sigma ~ normal(0, 1); z ~ std_normal();
  y ~ normal(L * z, sigma);
}
`, 5000

// endlessModel never leaves its loop once a exceeds 2.5.
const endlessModel = `parameters { real a; }
model {
  real s = a;
  while (s > 2.5) {
    for (k in 1:500) s = s + 1e-3 / (k + s * s);
  }
  a ~ normal(0, 1);
  target += 0 * s;
}
`

// badNeighbours submits a run that needs 4 GiB, one that loops for ever and a healthy one to the 1 GiB workers of a
// namespace. The first two fail with their reasons, no pod restarts, and the third has the draws of drey run.
func badNeighbours(t *testing.T, m *machines, now person, namespace string) {
	x, y := make([]float64, hungryRows), make([]float64, hungryRows)
	for i := range x {
		x[i] = float64(i) / 800
		y[i] = math.Sin(x[i])
	}
	rows, err := json.Marshal(map[string]any{"N": hungryRows, "x": x, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	submit := func(args ...string) string {
		return strings.TrimSpace(now.run(t, append([]string{"submit"}, args...)...))
	}
	hungry := submit(file("gp.stan", hungryModel), "--data", file("gp.json", string(rows)), "--seed", "1")
	endless := submit(file("loop.stan", endlessModel), "--seed", "1")
	run := sampling{11, 4, 200}
	healthy, began := submit(run.args()...), time.Now()
	for _, bad := range []struct{ id, reason string }{
		{hungry, `needs at least [45]\.\d GB of memory, and the largest worker has 906 MB for runs \(worker \S+ on drey-worker-`},
		{endless, `the loop at loop\.stan, line 4 has not ended after .* \(worker \S+ on drey-worker-`},
	} {
		said, err := m.command(now.drey, "watch", bad.id).CombinedOutput()
		if err == nil || !regexp.MustCompile(bad.reason).Match(said) {
			t.Errorf("drey watch %s: %v\n%s\nwant a failure that matches %s", bad.id, err, said, bad.reason)
		}
		t.Logf("%s had failed after %.0f s", bad.id, time.Since(began).Seconds())
	}
	run.check(t, now, now, healthy, true)
	restarts := m.kubectl(t, "get", "pods", "--namespace", namespace, "--selector=app.kubernetes.io/component=worker",
		"-o", "jsonpath={.items[*].status.containerStatuses[*].restartCount}")
	if restarts == "" || strings.Trim(restarts, "0 ") != "" {
		t.Errorf("the workers have restarted %q times", restarts)
	}
}
