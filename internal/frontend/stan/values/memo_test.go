package values

import (
	"math"
	"slices"
	"testing"
)

// TestMemoComparesContents checks that equal arrays share a result, and that no difference escapes the sampled hash.
func TestMemoComparesContents(t *testing.T) {
	for _, n := range []int{0, 1, 2, maxInKey, maxInKey + 1, 5 * hashSample} {
		m, calls := new(Memo), 0
		count := func(op string, x []float64) int { return Memoize(m, op, func() int { calls++; return calls }, x) }
		x := make([]float64, n)
		if count("a", x) != 1 || count("a", slices.Clone(x)) != 1 || count("b", x) != 2 {
			t.Errorf("%d elements: %d calls, want one for each operation", n, calls)
		}
		for i := range min(n, 10) {
			y := slices.Clone(x)
			if y[i] = math.Copysign(0, -1); count("a", y) != 3+i {
				t.Errorf("%d elements: a difference at %d is missed", n, i)
			}
		}
	}
}

// TestMemoIsBounded checks the size and the results of a Memo that fills up, also in the middle of a computation.
func TestMemoIsBounded(t *testing.T) {
	const length = 4000
	m := new(Memo)
	for i := range 3 * minMemo / length {
		x := slices.Repeat([]int{i}, length)
		got := Memoize(m, "outer", func() int { return Memoize(m, "inner", func() int { return x[0] }, x) }, x)
		if got != i || m.elements > minMemo+2*length {
			t.Fatalf("call %d returns %d, and leaves %d elements", i, got, m.elements)
		}
	}
}
