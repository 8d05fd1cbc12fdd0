package xla_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestVirtualDevices fills two devices with sessions of 0.8 MB, and runs the program on each. The second time it comes
// from the cache.
func TestVirtualDevices(t *testing.T) {
	if require.Platform() != "cpu" {
		t.Skip("skipped: only the CPU plugin has virtual devices")
	}
	t.Setenv(xla.VirtualVariable, "2x2MB")
	e := open(t)
	if got := engine.DevicesOf(e); got != (engine.Devices{Count: 2, Memory: 2e6}) {
		t.Fatalf("devices: %+v", got)
	}
	const n = 100_000
	f, err := tensor.Trace("count", tensor.F64, []tensor.Param{{DType: tensor.F64, Shape: []int{n}}}, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Add(1.0)}
	})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		x, err := e.Compile(f, engine.Options{Donate: []engine.Donation{{In: 0, Out: 0}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := x.(engine.Sized).SessionBytes(); got < 8*n || got > 17*n {
			t.Errorf("%d bytes are planned, want the array's %d and at most a temporary copy", got, 8*n)
		}
		second, err := engine.NewSessionOn(x, 1)
		first, other := x.NewSession()
		third, err3 := x.NewSession()
		fourth, err4 := x.NewSession()
		if err := errors.Join(err, other, err3, err4); err != nil {
			t.Fatal(err)
		}
		if _, err := x.NewSession(); !errors.Is(err, engine.ErrOutOfMemory) {
			t.Errorf("a fifth session: %v", err)
		}
		if err := errors.Join(third.Close(), fourth.Close()); err != nil {
			t.Fatal(err)
		}
		for i, s := range []engine.Session{first, second, second} {
			raw := make([]byte, 8*n)
			err := errors.Join(s.Run(), s.Get(0, raw))
			if got := tensor.F64.Float(raw[8*(n-1):]); err != nil || got != float64(max(1, i)) {
				t.Errorf("run %d: %v, %v", i, got, err)
			}
		}
		if err := errors.Join(first.Close(), first.Close(), second.Close(), x.Close()); err != nil {
			t.Error(err)
		}
	}
	for _, bad := range []string{"0", "two", "99", "2x", "2x5", "2x0MB", "2x5GB"} {
		t.Setenv(xla.VirtualVariable, bad)
		if _, err := xla.Open("cpu", xla.Config{}); err == nil || !strings.Contains(err.Error(), "such as 2 or 2x500MB") {
			t.Errorf("%q: %v", bad, err)
		}
	}
}
