package tensor

import (
	"slices"
	"testing"
)

// TestDynamicFields checks that the Values behind an interface count only if its field is tagged, and that replacing
// them leaves the original unchanged.
func TestDynamicFields(t *testing.T) {
	type pair struct{ A, B Value }
	type carry struct {
		Tagged  any `tensor:"dynamic"`
		Missing any `tensor:"dynamic"`
		Static  any
	}
	_, err := Trace("f", F64, []Param{{Name: "x", DType: F64}, {Name: "y", DType: F64}}, func(v []Value) []Value {
		x, y := v[0], v[1]
		c := carry{Tagged: pair{x, y}, Static: pair{x, y}}
		if got, want := Paths(c), []string{"Tagged.A", "Tagged.B"}; !slices.Equal(got, want) {
			t.Errorf("paths %q, want %q", got, want)
		}
		if got := Unflatten(c, []Value{y, x}); got.Tagged != (pair{y, x}) || got.Static != (pair{x, y}) || c.Tagged != (pair{x, y}) {
			t.Errorf("replacing the Values of %v gave %v", c, got)
		}
		chosen := Cond(x.Lt(y), func() any { return pair{x, y} }, func() any { return pair{y, x} }).(pair)
		if chosen.A == x || chosen.A == y {
			t.Error("Cond over an interface returned the Values of a branch, not its own results")
		}
		return Flatten(chosen)
	})
	if err != nil {
		t.Fatal(err)
	}
}
