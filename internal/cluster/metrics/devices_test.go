package metrics_test

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/metrics"
	"github.com/drey-sampler/drey/internal/engine"
)

// twoDevices is an engine that has used its second device.
type twoDevices struct {
	engine.Metered
	busy time.Duration
}

func (e *twoDevices) Devices() engine.Devices      { return engine.Devices{Count: 2, Memory: 900} }
func (e *twoDevices) Usage() []engine.Usage        { return []engine.Usage{{}, {Busy: e.busy}} }
func (e *twoDevices) MemoryInUse(device int) int64 { return 300 * int64(device) }

func TestDeviceMetrics(t *testing.T) {
	scrape := func(m *metrics.Metrics) string {
		w := httptest.NewRecorder()
		m.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		return w.Body.String()
	}
	m, e := metrics.NewMetrics("worker", "v1"), &twoDevices{}
	m.WatchDevices(struct{ engine.Engine }{})
	if text := scrape(m); strings.Contains(text, "drey_worker_device") {
		t.Errorf("an engine without devices has their metrics:\n%s", text)
	}
	m.WatchDevices(e)
	e.busy = 1500 * time.Millisecond
	text := scrape(m)
	for _, want := range []string{
		`busy_seconds_total{device="0"} 0`,
		`busy_seconds_total{device="1"} 1.5`,
		`memory_bytes{device="0"} 0`,
		`memory_bytes{device="1"} 300`,
		`memory_limit_bytes{device="1"} 900`,
	} {
		if !strings.Contains(text, "\ndrey_worker_device_"+want+"\n") {
			t.Errorf("no %s in:\n%s", want, text)
		}
	}
}
