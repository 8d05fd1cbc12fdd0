package schedule

import "github.com/drey-sampler/drey/pkg/tensor"

// byNode has a T for each node of a program, by its number: as a map, and much quicker.
type byNode[T any] []T

// at returns the place of n's.
func (b *byNode[T]) at(n *tensor.Node) *T {
	if n.ID >= len(*b) {
		*b = append(*b, make([]T, 1+n.ID-len(*b))...)
	}
	return &(*b)[n.ID]
}

// of returns n's.
func (b byNode[T]) of(n *tensor.Node) (t T) {
	if n.ID < len(b) {
		t = b[n.ID]
	}
	return t
}
