package enginetest

import (
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Evaluate runs f on an engine, compiled in little time.
func Evaluate(t *testing.T, e engine.Engine, f *tensor.Func, args []*tensor.Array) []*tensor.Array {
	t.Helper()
	x, err := e.Compile(f, engine.Options{Seldom: true})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	s, err := x.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for i, a := range args {
		if err := s.Put(i, engine.Bytes(a)); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Run(); err != nil {
		t.Fatal(err)
	}
	out := make([]*tensor.Array, len(f.Out))
	for i, p := range f.Out {
		data := make([]byte, engine.SizeOf(p))
		if err := s.Get(i, data); err != nil {
			t.Fatal(err)
		}
		out[i] = engine.ArrayOf(p.DType, p.Shape, data)
	}
	return out
}
