package values

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Constants is the pool of known arrays that traced programs use. Each becomes a column of the model's data, which
// keeps it out of the program text and lets sums over rows be reduced to sufficient statistics. The arrays are
// collected during the first run of a program, after which the pool is frozen.
type Constants struct {
	Arrays []Constant
	Frozen bool

	byHash map[uint64][]int // indices into Arrays, by the hash of the contents
	named  []namedArray
}

// Constant is an array in the pool.
type Constant struct {
	Name  string
	DType tensor.DType // I32 for indices, Invalid for the model's float type
	Shape []int
	X     []float64
}

// namedArray is a variable of the program's data.
type namedArray struct {
	name  string
	shape []int
	x     []float64
}

// NewConstants returns an empty pool.
func NewConstants() *Constants {
	return &Constants{byHash: map[uint64][]int{}}
}

// Register gives the name to use for an array if it is later added to the pool.
func (c *Constants) Register(name string, shape []int, x []float64) {
	c.named = append(c.named, namedArray{name, shape, x})
}

// find returns the name of an array, adding it unless the pool is frozen. It returns "" if the array is not in the
// pool.
func (c *Constants) find(d tensor.DType, shape []int, x []float64) string {
	if d != tensor.I32 {
		d = tensor.Invalid
	}
	key := floats.hash(x)
	for _, i := range c.byHash[key] {
		if f := c.Arrays[i]; f.DType == d && slices.Equal(f.Shape, shape) && sameBits(f.X, x) {
			return f.Name
		}
	}
	if c.Frozen || slices.ContainsFunc(x, func(y float64) bool { return y != y }) { // columns can't contain NaN
		return ""
	}
	c.byHash[key] = append(c.byHash[key], len(c.Arrays))
	c.Arrays = append(c.Arrays, Constant{c.nameOf(shape, x), d, shape, x})
	return c.Arrays[len(c.Arrays)-1].Name
}

// Named returns the array of a name that find has returned.
func (c *Constants) Named(name string) Constant {
	return c.Arrays[slices.IndexFunc(c.Arrays, func(a Constant) bool { return a.Name == name })]
}

// DTypeIn returns the array's dtype in a program with the given float type.
func (c Constant) DTypeIn(float tensor.DType) tensor.DType {
	if c.DType == tensor.Invalid {
		return float
	}
	return c.DType
}

// nameOf names a new array after the data variable that it equals, unless that name is taken.
func (c *Constants) nameOf(shape []int, x []float64) string {
	for _, n := range c.named {
		if slices.Equal(n.shape, shape) && sameBits(n.x, x) && !slices.ContainsFunc(c.Arrays, func(f Constant) bool { return f.Name == n.name }) {
			return n.name
		}
	}
	return fmt.Sprintf("constant_%d", len(c.Arrays))
}

func sameBits(a, b []float64) bool {
	if len(a) != len(b) {
		return false
	}
	if len(a) == 0 || &a[0] == &b[0] {
		return true
	}
	return slices.EqualFunc(a, b, func(x, y float64) bool { return math.Float64bits(x) == math.Float64bits(y) })
}
