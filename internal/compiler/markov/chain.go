package markov

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Chain holds the log weights of a Markov chain. A path of states s₀, s₁, … has weight exp(First[s₀] + Moves[s₀, s₁, 0]
// + At[s₁, 0] + …). Batch axes broadcast.
type Chain struct {
	First tensor.Value // [K, …]
	Moves tensor.Value // [K, K, steps-1 or 1, …], indexed by source state, then target state
	At    tensor.Value // [K, steps-1 or 1, …]
	Steps int          // ≥ 2, including the first
}

func (c Chain) states() int { return c.First.Dim(0) }

// whole returns c with all parts broadcast to the full batch shape.
func (c Chain) whole() Chain {
	batch, ok := tensor.BroadcastShapes(c.First.Shape()[1:], c.Moves.Shape()[3:], c.At.Shape()[2:])
	if !ok {
		tensor.Fail("markov", "first %s, moves %s and weights %s do not broadcast", c.First, c.Moves, c.At)
	}
	grown := func(v tensor.Value, own int) tensor.Value {
		shape := v.Shape()
		v = v.Reshape(slices.Concat(shape[:own], slices.Repeat([]int{1}, len(batch)-len(shape)+own), shape[own:])...)
		return v.BroadcastTo(slices.Concat(shape[:own], batch)...)
	}
	return Chain{grown(c.First, 1), grown(c.Moves, 3), grown(c.At, 2), c.Steps}
}

// each broadcasts v, which has one row per step or one row for all steps, to one row per step.
func (c Chain) each(v tensor.Value) tensor.Value {
	return v.BroadcastTo(append([]int{c.Steps - 1}, v.Shape()[1:]...)...)
}

// overSteps returns the sum of such a v over all steps.
func (c Chain) overSteps(v tensor.Value) tensor.Value {
	return v.Sum(0).Mul((c.Steps - 1) / v.Dim(0))
}

// mostApart is the largest number of states for which one Value per state is faster than short vectors. That form emits
// K² products.
const mostApart = 6

// vector holds one number per state: as separate Values or, for many states, along the last axis of one Value.
type vector []tensor.Value

// vector converts a Value whose first axis is the states.
func (c Chain) vector(v tensor.Value) vector {
	if c.together() {
		return vector{behind(v, 1)}
	}
	return apart(v)
}

// behind moves the given number of leading axes of v to the end.
func behind(v tensor.Value, axes int) tensor.Value {
	order := make([]int, v.Rank())
	for i := range order {
		order[i] = (i + axes) % len(order)
	}
	return v.Transpose(order...)
}

func (c Chain) together() bool { return c.states() == 1 || c.states() > mostApart }

func apart(v tensor.Value) vector {
	out := make(vector, v.Dim(0))
	for i := range out {
		out[i] = v.At(i)
	}
	return out
}

// joined returns v as one Value whose first axis is the states.
func (v vector) joined() tensor.Value {
	if len(v) == 1 {
		return behind(v[0], v[0].Rank()-1)
	}
	parts := make([]any, len(v))
	for i, x := range v {
		parts[i] = x
	}
	return tensor.Stack(0, parts...)
}

// sum returns the sum over states.
func (v vector) sum() tensor.Value {
	if len(v) == 1 {
		return v[0].Sum(-1)
	}
	out := v[0]
	for _, x := range v[1:] {
		out = out.Add(x)
	}
	return out
}

func (v vector) times(w vector) vector {
	out := make(vector, len(v))
	for i, x := range v {
		out[i] = x.Mul(w[i])
	}
	return out
}

// scaled returns v times a number.
func (v vector) scaled(by tensor.Value) vector {
	if len(v) == 1 {
		by = by.ExpandDims(-1)
	}
	out := make(vector, len(v))
	for i, x := range v {
		out[i] = x.Mul(by)
	}
	return out
}

// matrix holds one vector per row, or a single Value.
type matrix []vector

func (c Chain) matrix(v tensor.Value) matrix {
	if c.together() {
		return matrix{{behind(v, 2)}}
	}
	out := make(matrix, c.states())
	for i := range out {
		out[i] = apart(v.At(i))
	}
	return out
}

// flat returns the Values of m. square is its inverse.
func (m matrix) flat() []tensor.Value {
	var out []tensor.Value
	for _, row := range m {
		out = append(out, row...)
	}
	return out
}

func square(flat []tensor.Value, rows int) matrix {
	n := len(flat) / rows
	out := make(matrix, rows)
	for i := range out {
		out[i] = flat[i*n : (i+1)*n]
	}
	return out
}

// after returns the product vᵀ·m. before returns m·v.
func (m matrix) after(v vector) vector {
	if len(v) == 1 {
		return vector{v[0].ExpandDims(-1).Mul(m[0][0]).Sum(-2)}
	}
	out := make(vector, len(v))
	for j := range out {
		column := make(vector, len(v))
		for i := range column {
			column[i] = m[i][j]
		}
		out[j] = v.times(column).sum()
	}
	return out
}

func (m matrix) before(v vector) vector {
	if len(v) == 1 {
		return vector{m[0][0].Mul(v[0].ExpandDims(-2)).Sum(-1)}
	}
	out := make(vector, len(v))
	for i, row := range m {
		out[i] = row.times(v).sum()
	}
	return out
}

// joined returns m as one Value whose first two axes are the states.
func (m matrix) joined() tensor.Value {
	if len(m) == 1 {
		return behind(m[0][0], m[0][0].Rank()-2)
	}
	rows := make([]any, len(m))
	for i, row := range m {
		rows[i] = row.joined()
	}
	return tensor.Stack(0, rows...)
}
