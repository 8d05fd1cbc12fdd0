package compiled_test

import (
	"errors"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func scalar(x float64) []byte { return engine.Bytes(tensor.ArrayOf(tensor.F64, nil, []float64{x})) }

// evaluate runs c at x in a new session.
func evaluate(t *testing.T, c *compiled.Func, x float64) float64 {
	t.Helper()
	s, err := c.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	raw := make([]byte, 8)
	if err := errors.Join(s.Put(0, scalar(x)), s.Run(), s.Get(0, raw), s.Close()); err != nil {
		t.Fatal(err)
	}
	return engine.ArrayOf(tensor.F64, nil, raw).Float64s()[0]
}

// TestUnusedColumns checks that sessions load only the columns that the program reads, also after WithData.
func TestUnusedColumns(t *testing.T) {
	in := []tensor.Param{
		{Name: "x", DType: tensor.F64}, {Name: "unused", DType: tensor.F64}, {Name: "scale", DType: tensor.F64},
	}
	f, err := tensor.Trace("scale", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Mul(v[2])}
	})
	if err != nil {
		t.Fatal(err)
	}
	c, err := compiled.Compile(reference.New(), f, [][]byte{scalar(7), scalar(3)}, engine.Options{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got := c.DataBytes(); got != 8 {
		t.Errorf("a session holds %d bytes of data, want 8", got)
	}
	other := c.WithData([][]byte{scalar(7), scalar(5)})
	if got := evaluate(t, other, 2); got != 10 {
		t.Errorf("with other data: got %v, want 10", got)
	}
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	if got := evaluate(t, c, 2); got != 6 {
		t.Errorf("after closing the copy: got %v, want 6", got)
	}
}

// TestSharedSessions checks that Put finds a column after an unused one, and affects only its own session, and that
// closing a session leaves the program to the others.
func TestSharedSessions(t *testing.T) {
	in := []tensor.Param{
		{Name: "x", DType: tensor.F64}, {Name: "unused", DType: tensor.F64}, {Name: "scale", DType: tensor.F64},
	}
	f, err := tensor.Trace("scale", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Mul(v[2])}
	})
	if err != nil {
		t.Fatal(err)
	}
	c, err := compiled.Bind(reference.New(), f, []dataset.Column{{Bytes: scalar(7)}, {Bytes: scalar(3)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s, err := c.Share()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Put(0, scalar(2)), s.Put(2, scalar(5)), s.Put(1, scalar(11))); err != nil {
		t.Fatal(err)
	}
	if out, err := s.Call(nil); errors.Join(err, s.Close()) != nil || out[0].Float64s()[0] != 10 {
		t.Errorf("with another scale: got %v, %v, want 10", out, err)
	}
	if got := evaluate(t, c, 2); got != 6 {
		t.Errorf("in another session: got %v, want 6", got)
	}
}
