// Package structuretest compares a structure with the numerical Hessian of its model.
package structuretest

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Summary counts the parts of a structure.
type Summary struct {
	Global, Groups, Edges int
	Within                int // edges between elements of the same group
	Spurious              int // edges whose second derivative is zero
	Detached, Coordinates bool
}

// Check analyses a model of a few dozen parameters in F64, and fails the test if a second derivative in the local
// elements is missing from the pattern.
func Check(t testing.TB, b *bundle.Bundle, columns []dataset.Column) Summary {
	t.Helper()
	s, err := structure.Analyse(b, columns)
	if err != nil {
		t.Fatal(err)
	}
	n := b.Manifest.Dimension
	if len(s.Global)+len(s.Local) != n || s.Graph.Len() != len(s.Local) || len(s.Group) != len(s.Local) {
		t.Fatalf("%d parameters have the structure %+v", n, s)
	}
	out := Summary{Global: len(s.Global), Edges: len(s.Graph.Adjacent) / 2}
	out.Detached, out.Coordinates = s.Detached != nil, s.Coordinates != nil
	if len(s.Local) > 0 {
		out.Groups = int(slices.Max(s.Group)) + 1
	}
	v := make([]float64, n)
	for i := range v {
		v[i] = 0.6 * math.Sin(float64(1+i*i))
	}
	value, base := evaluator(t, ofCoordinates(t, b, s), columns)(v)
	gradient := evaluator(t, ofCoordinates(t, b, s), columns)
	if s.Detached != nil {
		anchor := dataset.ColumnOf("anchor", tensor.ArrayOf(tensor.F64, []int{n}, v))
		gradient = evaluator(t, s.Detached, append([]dataset.Column{anchor}, columns...))
		var detached float64
		if detached, base = gradient(v); differ(detached, value) {
			t.Errorf("the log density is %v, but %v when detached", value, detached)
		}
	}
	for k, i := range s.Local {
		moved := slices.Clone(v)
		moved[i] += 1e-5 // short, so that it crosses no discontinuity
		_, g := gradient(moved)
		for l, j := range s.Local {
			_, edge := slices.BinarySearch(s.Graph.Neighbours(k), int32(l))
			if edge && k < l && s.Group[k] == s.Group[l] {
				out.Within++
			}
			if changed := differ(g[j], base[j]); changed && !edge && k != l {
				t.Fatalf("elements %d and %d have no edge, but the gradient moves from %v to %v", i, j, base[j], g[j])
			} else if !changed && edge && k < l {
				out.Spurious++
			}
		}
	}
	return out
}

// differ allows for the rounding errors of a few thousand operations. NaN differs from everything.
func differ(x, y float64) bool { return !(math.Abs(x-y) <= 1e-11*(1+math.Abs(x))) }

// ofCoordinates returns the log density of v and its gradient.
func ofCoordinates(t testing.TB, b *bundle.Bundle, s *structure.Structure) *tensor.Func {
	if s.Coordinates == nil {
		return b.LogDensity
	}
	f, err := tensor.TraceLike(b.LogDensity, func(args []tensor.Value) []tensor.Value {
		mapped := s.Coordinates.ApplyWith(nil, args...)
		density := b.LogDensity.ApplyWith(nil, append(mapped[:1:1], args[1:]...)...)[0]
		return []tensor.Value{density.Add(mapped[1])}
	})
	if err == nil {
		f, err = bundle.WithGradient(f, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func evaluator(t testing.TB, f *tensor.Func, columns []dataset.Column) func(v []float64) (float64, []float64) {
	program, err := eval.Compile(f)
	if err != nil {
		t.Fatal(err)
	}
	args := []*tensor.Array{nil}
	for _, c := range columns {
		args = append(args, c.Shared())
	}
	return func(v []float64) (float64, []float64) {
		args[0] = tensor.ArrayOf(tensor.F64, []int{len(v)}, v)
		out, err := program.Run(args)
		if err != nil {
			t.Fatal(err)
		}
		return out[0].Float64s()[0], out[1].Float64s()
	}
}
