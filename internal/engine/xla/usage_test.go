package xla_test

import (
	"errors"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestUsage counts by hand what a session on the second of two devices moves. Its engine and that engine's parent have
// those counts, and no other device or engine has any.
func TestUsage(t *testing.T) {
	if require.Platform() != "cpu" {
		t.Skip("skipped: only the CPU plugin has virtual devices")
	}
	t.Setenv(xla.VirtualVariable, "2x3MB")
	parent := open(t).(engine.Metered)
	fork := parent.Fork().(engine.Metered)
	const n, size = 1000, 8 * 1000
	f, err := tensor.Trace("count", tensor.F64, []tensor.Param{{DType: tensor.F64, Shape: []int{n}}}, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Add(1.0)}
	})
	if err != nil {
		t.Fatal(err)
	}
	idle := map[string]engine.Metered{"another fork": parent.Fork().(engine.Metered), "another engine": open(t).(engine.Metered)}
	x, err := fork.Compile(f, engine.Options{Donate: []engine.Donation{{In: 0, Out: 0}}})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	session, err := engine.NewSessionOn(x, 1)
	if err != nil {
		t.Fatal(err)
	}
	s, raw := session.(engine.Keeper), make([]byte, size)
	if err := errors.Join(s.Put(0, raw), s.Run(), s.Run(), s.Get(0, raw), s.Keep([]int{0}), s.Kept(0, raw)); err != nil {
		t.Fatal(err)
	}
	for name, e := range map[string]engine.Metered{"the fork": fork, "its parent": parent} {
		got := e.Usage()
		// Only the Put goes to the device: no call reads the zeros of the session or of Keep.
		want := engine.Usage{Calls: 2, BytesToDevice: size, BytesFromDevice: 2 * size, Busy: got[1].Busy}
		if got[0] != (engine.Usage{}) || got[1] != want {
			t.Errorf("%s: %+v, want nothing and %+v", name, got, want)
		}
	}
	for name, e := range idle {
		if got := e.Usage(); got[1] != (engine.Usage{}) {
			t.Errorf("%s: %+v", name, got)
		}
	}
	if first, second := parent.MemoryInUse(0), parent.MemoryInUse(1); first != 0 || second < size {
		t.Errorf("%d and %d bytes are in use, want 0 and at least %d", first, second, size)
	}
	if err := s.Close(); err != nil || parent.MemoryInUse(1) != 0 {
		t.Errorf("after Close: %d bytes in use, %v", parent.MemoryInUse(1), err)
	}
}
