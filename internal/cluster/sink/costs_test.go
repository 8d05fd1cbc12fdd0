package sink_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestCosts reports costs while a run is active and after its end. Each is recorded once, and the ending keeps them.
func TestCosts(t *testing.T) {
	r := soundRun(t)
	s := r.monitored()
	note := func() {
		t.Helper()
		if err := s.Note(t.Context(), r, run); err != nil {
			t.Fatal(err)
		}
	}
	s.AddCosts(&transport.Costs{Run: run, Calls: 1, BytesToDevice: 10, BytesFromDevice: 100, BusyNanos: 1e9, CheckNanos: 0.25e9})
	s.AddCosts(&transport.Costs{Run: run, Calls: 2, BytesToDevice: 20, BytesFromDevice: 200, BusyNanos: 2e9})
	s.AddCosts(&transport.Costs{Run: "another", Calls: 1000})
	note()
	r.end(7)
	note()
	s.AddCosts(&transport.Costs{Run: run, Calls: 4, CheckNanos: 0.5e9})
	note()
	note()
	got, err := store.ReadRun(r.path)
	if err != nil {
		t.Fatal(err)
	}
	if want := (store.DeviceUsage{Calls: 7, BytesToDevice: 30, BytesFromDevice: 300, BusySeconds: 3}); got.Device != want {
		t.Errorf("%+v, want %+v", got.Device, want)
	}
	if want := (store.Seconds{Total: 7, Checks: 0.75}); got.Seconds != want {
		t.Errorf("%+v, want %+v", got.Seconds, want)
	}
}
