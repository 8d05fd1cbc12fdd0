package initial

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// FuzzNumbers checks that an array of initial values fills its shape.
func FuzzNumbers(f *testing.F) {
	f.Add("[[1, 2.5], [3, -4e2]]")
	f.Add("[[], []]")
	f.Add("1")
	f.Fuzz(func(t *testing.T, text string) {
		flat, shape, err := parseNumbers([]byte(text))
		if err == nil && len(flat) != tensor.NumElements(shape) {
			t.Errorf("%d numbers for the shape %v", len(flat), shape)
		}
	})
}
