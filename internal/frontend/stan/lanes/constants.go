package lanes

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Constants are the known arrays that programs need. Each is a column of the model's data, so that it isn't in the programs' text and that sums over rows
// are found. The first time that a program is run they are collected. From then on they are Complete, and don't change any more.
type Constants struct {
	Found    []Constant
	Complete bool

	seed   maphash.Seed
	places map[uint64][]int // by the hash of what they hold
	named  []named
}

// Constant is an array of Constants.
type Constant struct {
	Name  string
	DType tensor.DType // I32 for indices, Invalid for floats of the model
	Shape []int
	X     []float64
}

// named is an array of the program's data.
type named struct {
	name  string
	shape []int
	x     []float64
}

// NewConstants returns none.
func NewConstants() *Constants {
	return &Constants{seed: maphash.MakeSeed(), places: map[uint64][]int{}}
}

// Name says what an array is called that may be among the constants.
func (c *Constants) Name(name string, shape []int, x []float64) {
	c.named = append(c.named, named{name, shape, x})
}

// find returns the name of an array, which it adds unless they are complete; "" where it isn't among them.
func (c *Constants) find(d tensor.DType, shape []int, x []float64) string {
	if d != tensor.I32 {
		d = tensor.Invalid
	}
	key := c.hash(d, shape, x)
	for _, i := range c.places[key] {
		if f := c.Found[i]; f.DType == d && slices.Equal(f.Shape, shape) && same(f.X, x) {
			return f.Name
		}
	}
	if c.Complete || slices.ContainsFunc(x, func(y float64) bool { return y != y }) { // columns have no NaN
		return ""
	}
	c.places[key] = append(c.places[key], len(c.Found))
	c.Found = append(c.Found, Constant{c.nameOf(shape, x), d, shape, x})
	return c.Found[len(c.Found)-1].Name
}

// nameOf returns a name for an array: that of the program's data which it is, if no other has it.
func (c *Constants) nameOf(shape []int, x []float64) string {
	for _, n := range c.named {
		if slices.Equal(n.shape, shape) && same(n.x, x) && !slices.ContainsFunc(c.Found, func(f Constant) bool { return f.Name == n.name }) {
			return n.name
		}
	}
	return fmt.Sprintf("constant_%d", len(c.Found))
}

func same(a, b []float64) bool {
	if len(a) != len(b) {
		return false
	}
	if len(a) == 0 || &a[0] == &b[0] {
		return true
	}
	for i := range a {
		if math.Float64bits(a[i]) != math.Float64bits(b[i]) {
			return false
		}
	}
	return true
}

func (c *Constants) hash(d tensor.DType, shape []int, x []float64) uint64 {
	var h maphash.Hash
	h.SetSeed(c.seed)
	fmt.Fprint(&h, d, shape)
	var b [512]byte
	n := 0
	for _, y := range x {
		binary.LittleEndian.PutUint64(b[n:], math.Float64bits(y))
		if n += 8; n == len(b) {
			_, _ = h.Write(b[:])
			n = 0
		}
	}
	_, _ = h.Write(b[:n])
	return h.Sum64()
}
