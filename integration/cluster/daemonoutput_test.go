//go:build unix

package cluster

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/provision"
)

func TestWorkerGivesUp(t *testing.T) {
	address := addresses(t, 1)[0]
	out := start(t, "worker", "--idle", "300ms", "--cluster", "nats://"+address).ends(t, 1)
	if !strings.Contains(out, "worker exiting: no response from nats://"+address) {
		t.Error("the worker does not say why it ends")
	}
}

// TestEveryLineIsJSON reads both streams of daemons that start, and of some that can't.
func TestEveryLineIsJSON(t *testing.T) {
	address := addresses(t, 1)[0]
	coordinator := start(t, "coordinator", "--log-format", "json", "--log", "debug", "--dir", t.TempDir(), "--listen", address, "--page", "none")
	worker := start(t, "worker", "--log-format=json", "--cluster", "nats://"+address)
	out := ""
	for _, p := range []*process{worker, coordinator} {
		p.says(t, `"msg":"address","url":"nats://`+address)
		p.signal(t, syscall.SIGTERM)
		out += p.ends(t, 0)
	}
	out += start(t, "worker", "--no-such-flag", "--log-format", "json").ends(t, 2)
	out += start(t, "coordinator", "--log-format", "json", "--peers", "?").ends(t, 2)
	for line := range strings.Lines(out) {
		var record struct{ Level, Msg string }
		if err := json.Unmarshal([]byte(line), &record); err != nil || record.Level == "" || record.Msg == "" {
			t.Errorf("not a log record: %s", line)
		}
	}
}

// TestUpWithJSONLogs: drey up reads the address that its daemons print.
func TestUpWithJSONLogs(t *testing.T) {
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(provision.HomeVariable, t.TempDir())
	t.Setenv("DREY_LOG_FORMAT", "json")
	n := newcomer{t, drey}
	defer n.must("down", "--yes") // the test's context has ended by the time of a cleanup
	if out := n.must("up", "local"); !strings.Contains(out, "runs at tls://127.0.0.1:") {
		t.Errorf("drey up local prints %s", out)
	}
}
