package coordinator

import (
	"crypto/sha256"
	"slices"
	"testing"
)

// TestInputsDigest fixes the bytes behind Decide.Inputs, on which replicas of different versions must agree.
func TestInputsDigest(t *testing.T) {
	spec, a, b := Digest{1}, Digest{2}, Digest{3}
	r := &run{digest: spec, packs: []pack{
		{digests: []Digest{{}, a}, report: []byte("one")},
		{digests: []Digest{{}}}, // a straggler
		{digests: []Digest{{}, b}, report: []byte("three")},
	}}
	u32 := func(n byte) []byte { return []byte{n, 0, 0, 0} }
	want := sha256.Sum256(slices.Concat(spec[:], u32(1), a[:], u32(3), []byte("one"), b[:], u32(5), []byte("three"), u32(1)))
	if got := r.inputs(1); got != want {
		t.Errorf("got %x, want %x", got, want)
	}
}
