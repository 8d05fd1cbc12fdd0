package svi

import (
	"math"
	"testing"
)

// FuzzSteinKernels checks that accepted weights are positive and finite.
func FuzzSteinKernels(f *testing.F) {
	f.Add("rbf=3,linear=0.5")
	f.Fuzz(func(t *testing.T, text string) {
		sum, err := parseKernels(text)
		if err != nil {
			return
		}
		for _, term := range sum {
			if !(term.weight > 0) || math.IsInf(term.weight, 0) {
				t.Errorf("accepted %+v", term)
			}
		}
	})
}
