//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// openDevice returns an engine with a device, which on a CPU is virtual.
func openDevice(t *testing.T) engine.Engine {
	t.Helper()
	if _, err := plugin.Find(require.Platform()); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	t.Setenv(VirtualVariable, "1")
	e, err := Open(require.Platform(), Config{Programs: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// newSession compiles f, and returns a session that lasts as long as the test.
func newSession(t *testing.T, e engine.Engine, f *tensor.Func, opt engine.Options) *session {
	t.Helper()
	x, err := e.Compile(f, opt)
	if err != nil {
		t.Fatal(err)
	}
	s, err := x.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(s.Close(), x.Close()); err != nil {
			t.Error(err)
		}
	})
	return s.(*session)
}

func TestPrologueRunsAfterChanges(t *testing.T) {
	const n = prologue.LeastElements
	e := openDevice(t)
	params := []tensor.Param{{DType: tensor.F64}, {DType: tensor.F64, Shape: []int{n}}}
	f, err := tensor.Trace("roots", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[1].Sqrt().Add(v[0]).MaxOver()}
	})
	same, other := tensor.Trace("same", tensor.F64, params[1:], func(v []tensor.Value) []tensor.Value { return v })
	if err := errors.Join(err, other); err != nil {
		t.Fatal(err)
	}
	s, lender := newSession(t, e, f, engine.Options{Fixed: []int{1}}), newSession(t, e, same, engine.Options{Donate: []engine.Donation{{In: 0, Out: 0}}})
	if got := s.x.residentBytes(); got < 2*8*n || got > 2*8*n+1000 {
		t.Errorf("a session holds %d bytes, want a column and its roots", got)
	}
	full := func(x float64, n int) []byte {
		return engine.Bytes(tensor.ArrayOf(tensor.F64, []int{n}, slices.Repeat([]float64{x}, n)))
	}
	for _, c := range []struct {
		name   string
		change func() error
		want   float64
	}{
		{"zeros", func() error { return s.Put(0, full(1, 1)) }, 1},
		{"put", func() error { return s.Put(1, full(9, n)) }, 4},
		{"a change behind the session's back", func() error { return errors.Join(s.call.Put(1, full(16, n)), s.Put(0, full(2, 1))) }, 5},
		{"borrow", func() error {
			return errors.Join(lender.Put(0, full(25, n)), lender.Keep([]int{0}), s.Borrow(1, lender.Lend(0)))
		}, 7},
		{"put again", func() error { return s.Put(1, full(36, n)) }, 8},
	} {
		raw := make([]byte, 8)
		if err := errors.Join(c.change(), s.Run(), s.Get(0, raw)); err != nil || tensor.F64.Float(raw) != c.want {
			t.Errorf("%s: %v, %v; want %v", c.name, tensor.F64.Float(raw), err, c.want)
		}
	}
	for _, bad := range []engine.Options{{Fixed: []int{1}}, {Fixed: []int{0, 0}}, {Fixed: []int{0}, Donate: []engine.Donation{{In: 0, Out: 0}}}} {
		if _, err := e.Compile(same, bad); err == nil || !strings.Contains(err.Error(), "fixed parameter") {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}

// TestPiecesOnPlugin runs a GPU's two programs for the gradient of a model with crossed effects, whose rows are in f32.
func TestPiecesOnPlugin(t *testing.T) {
	const rows, levels, lanes = prologue.LeastElements, 150, 3
	e := openDevice(t)
	column := func(d tensor.DType) tensor.Param { return tensor.Param{DType: d, Shape: []int{rows}} }
	params := []tensor.Param{{DType: tensor.F64, Shape: []int{levels}}, column(tensor.I32), column(tensor.I32), column(tensor.F64)}
	f, err := tensor.Trace("crossed", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		theta := v[0].Convert(tensor.F32)
		eta := theta.At(v[1]).Sub(theta.At(v[2])).Add(theta.At(0).Mul(v[3].Convert(tensor.F32)))
		return []tensor.Value{eta.Softplus().Convert(tensor.F64).Sum()}
	})
	if err == nil {
		f, err = grad.ValueAndGrad(f, 0)
	}
	if err == nil {
		f, err = vmap.Of(f, lanes, []bool{true, false, false, false})
	}
	if err != nil {
		t.Fatal(err)
	}
	parts, err := LowerParts(lower.CUDA, f, engine.Options{Fixed: []int{1, 2, 3}})
	if err != nil || parts.Prologue == nil {
		t.Fatalf("no prologue: %v", err)
	}
	isJoint := func(n *tensor.Node) bool { _, ok := lower.AxisOfJointSums(n); return ok && len(n.In) == 4 }
	if body := parts.Rest.Body; body.Contains(tensor.OpScatterAdd) || body.Contains(tensor.OpWhile) || !slices.ContainsFunc(body.Nodes, isJoint) {
		t.Error("want no scatter and no sort in each call, and one kernel for the two factors, the slope and the value")
	}
	r := rand.New(rand.NewPCG(9, 0))
	var args []*tensor.Array
	for _, p := range f.In {
		x := make([]float64, tensor.NumElements(p.Shape))
		for i := range x {
			if x[i] = r.NormFloat64(); p.DType == tensor.I32 {
				x[i] = float64(r.IntN(levels))
			}
		}
		args = append(args, tensor.ArrayOf(p.DType, p.Shape, x))
	}
	run := func(f *tensor.Func, args []*tensor.Array) (out []*tensor.Array) {
		s := newSession(t, e, f, engine.Options{})
		var err error
		for i, a := range args {
			err = errors.Join(err, s.Put(i, engine.Bytes(a)))
		}
		err = errors.Join(err, s.Run())
		for i, p := range f.Out {
			raw := make([]byte, engine.SizeOf(p))
			err = errors.Join(err, s.Get(i, raw))
			out = append(out, engine.ArrayOf(p.DType, p.Shape, raw))
		}
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	want, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	// The reference adds up to 2^14 terms one by one in f32. Their errors are independent, and each is up to 2^-24 of the sum.
	const tolerance = 4 * 0x1p7 * 0x1p-24
	for k, a := range run(parts.Rest, append(args, run(parts.Prologue, args[1:])...)) {
		got := a.Float64s()
		for i, w := range want[k].Float64s() {
			if !(math.Abs(got[i]-w) <= tolerance*(rows/levels+math.Abs(w))) {
				t.Fatalf("element %d of result %d is %v, want %v", i, k, got[i], w)
			}
		}
	}
}
