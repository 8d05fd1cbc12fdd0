package dashboard

import (
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/transport"
)

// agreesWithSummary checks that the tiles and the end of the chart have the ESS and ESS/s of a run's summary.
func agreesWithSummary(t *testing.T, dir string, v *runView) {
	t.Helper()
	d, err := results.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	s, err := results.Summarise(d, interval)
	if err != nil {
		t.Fatal(err)
	}
	chart := v.History.ESS[len(v.History.ESS)-1]
	if float64(v.ESS) != s.MinESS() || chart != v.ESS || float64(v.ESSRate) != s.MinESS()/float64(v.Sampling) {
		t.Errorf("the tiles have ESS %v and %v a second, the chart %v; the summary has %v in %v s", v.ESS, v.ESSRate, chart, s.MinESS(), v.Sampling)
	}
}

// TestEndedOnCluster: once a cluster's run has ended, nothing on the dashboard is left of the live estimates.
func TestEndedOnCluster(t *testing.T) {
	dir := sampled(t, t.TempDir(), 200)
	c, f := &Cluster{path: func(transport.RunID) string { return dir }, life: t.Context()}, &clusterRun{}
	live := &transport.RunStatus{
		State: transport.Complete, Committed: 600, Sampling: 2, ESSRate: 5000, Parameters: []transport.ParameterStatus{{Name: "mu", ESS: 10000, RHat: 1}},
	}
	f.history.Record(live, 3)
	c.diagnose("run", f, live, 3)
	c.work.Wait()
	s, history, _ := c.diagnose("run", f, live, 3)
	agreesWithSummary(t, dir, viewOf(&RunDetail{Status: s, Chains: 3, History: history, Age: time.Second}))
}
