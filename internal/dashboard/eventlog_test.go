package dashboard

import (
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// logged returns a log line of the run "r" from the party "w1".
func logged(text string, attributes ...string) *transport.LogRecord {
	l := &transport.LogRecord{Run: "r", Party: "w1", Text: text}
	for i := 0; i < len(attributes); i += 2 {
		l.Attributes = append(l.Attributes, transport.Attribute{Key: attributes[i], Value: attributes[i+1]})
	}
	return l
}

func TestSentences(t *testing.T) {
	for want, l := range map[string]*transport.LogRecord{
		"Worker w1 compiled the model in 0.123 s.":           logged("program compiled", "program", "ab12", "seconds", "0.12345678"),
		"The run finished with 1000 draws per chain.":        logged("run is done", "draws", "1000"),
		"The run failed: theta[1] is {NaN}.":                 logged("run failed", "reason", "theta[1] is {NaN}."),
		"Warmup updated its tuning to a step size of 0.457.": logged("warmup decided", "version", "3", "step_size", "0.45678901"),
		"The target is 10 draws per chain.":                  logged("draw target set", "draws", "10"),
		"The target is 20 draws per chain.":                  logged("draws are wanted", "draws", "20"), // of an earlier version
		"Block refused: damaged.":                            logged("block refused", "subject", "x", "reason", "damaged"),
		"A new message (pack 2): no room.":                   logged("a new message", "pack", "2", "epoch", "7", "error", "no room"),
	} {
		if got := sentenceOf(l.Text, l.Party, l.Attributes); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// TestTroubledWorkers checks that a run's page names the workers that had trouble with that run, and no others.
func TestTroubledWorkers(t *testing.T) {
	j := newEventLog(nil)
	defer j.close()
	other := logged(leaseExpired, "worker", "w4", "pack", "0")
	other.Run = "other"
	for _, l := range []*transport.LogRecord{
		logged(workerRegistered, "worker", "w2", "host", "node-2"), logged(packFailed, "pack", "0", "reason", "out of memory"),
		logged(leaseExpired, "worker", "w2", "pack", "1"), other,
		logged(lacksMemory, "worker", "w5", "reason", "a pack needs 4 GB"), logged(packRefused, "pack", "0"),
	} {
		j.record(l)
	}
	fleet := []Worker{{Name: "w1", Host: "node-1"}, {Name: "w3", Host: "node-3", Silent: 7}, {Name: "w4", Silent: 9}, {Name: "w5"}}
	status := &transport.RunStatus{State: transport.Sampling, Leases: []transport.LeaseStatus{{Worker: "w3"}}}
	want := []Outlier{
		{Worker: "w1", Host: "node-1", Why: []string{"the run failed on it: out of memory"}},
		{Worker: "w3", Host: "node-3", Why: []string{"no heartbeat for 7 s"}},
		{Worker: "w5", Why: []string{"it lacks memory: a pack needs 4 GB"}},
		{Worker: "w2", Host: "node-2", Why: []string{"it has left the cluster", "packs reassigned to other workers: 1"}},
	}
	if got := troubledWorkers(&RunDetail{Status: status, Workers: j.withTroubles("r", fleet)}); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
