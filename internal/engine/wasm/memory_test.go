package wasm_test

import (
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestLargeMemory runs a program whose memory comes from the system, and opens it again after that was given back.
func TestLargeMemory(t *testing.T) {
	const rows = 300_000
	f := traceMixture(t, rows, 2)
	r := rand.New(rand.NewPCG(7, 8))
	args := []*tensor.Array{random(r, rows), random(r, 2)}
	sameBits(t, "large", f, args)
	x, err := wasm.Engine{}.Compile(f, engine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	for range 2 {
		s, err := x.NewSession()
		if err != nil {
			t.Fatal(err)
		}
		sum := make([]byte, 8)
		if err := s.Run(); err != nil { // of zeros
			t.Fatal(err)
		}
		if err := s.Get(0, sum); err != nil {
			t.Fatal(err)
		}
		if got := engine.ArrayOf(tensor.F64, nil, sum).Float64s()[0]; got < 207_944 || got > 207_945 { // 300,000 · log 2
			t.Errorf("a new session of zeros gives %v", got)
		}
		if err := s.Put(0, engine.Bytes(args[0])); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestProgramsAreSmall: a compiled program has its code, and lets go of all that the code was made from.
func TestProgramsAreSmall(t *testing.T) {
	f := traceMixture(t, 20_000, 5)
	heap := func() int {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	const programs = 20
	var all [programs]engine.Executable
	before := 0
	for i := range all {
		x, err := wasm.Engine{}.Compile(f, engine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer x.Close()
		if all[i] = x; i == 0 { // which has what all share
			before = heap()
		}
	}
	if each := (heap() - before) / (programs - 1); each > 40<<10 { // the plan alone has 150 kB
		t.Errorf("a compiled program has %d bytes of memory", each)
	}
	runtime.KeepAlive(all)
}

// TestLargeIota checks the elements of Iotas that are written into each session, along each axis.
func TestLargeIota(t *testing.T) {
	in := []tensor.Param{{Name: "x", DType: tensor.F64}}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) (out []tensor.Value) {
		for axis, d := range []tensor.DType{tensor.I32, tensor.F64, tensor.F32} {
			out = append(out, tensor.In(v[0], tensor.Iota(d, axis, 41, 40, 43)))
		}
		return out
	})
	if err != nil {
		t.Fatal(err)
	}
	sameBits(t, "iotas", f, []*tensor.Array{tensor.NewArray(tensor.F64, nil)})
}
