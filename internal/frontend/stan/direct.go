package stan

import (
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Block is one of those whose variables are in the output.
type Block int

// The blocks, in their order.
const (
	Parameters Block = iota
	TransformedParameters
	GeneratedQuantities
)

// Variable is one of the output that has elements.
type Variable struct {
	Name  string
	Block Block
	Shape []int
	Free  []int // of a parameter: the shape of its unconstrained numbers
	// byColumns says that Stan has the unconstrained numbers of each matrix by columns, and drey by rows.
	byColumns bool
}

// Direct is a program with its data, for who has values of the parameters and wants all else.
type Direct struct {
	b         *bound
	Variables []Variable

	mu      sync.Mutex
	reasons []string // for which draws are rejected
}

// Rejection returns why a draw's generated quantities are NaN, given the last result of Outputs; "" if they aren't.
func (d *Direct) Rejection(number float64) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if number < 1 || int(number) > len(d.reasons) {
		return ""
	}
	return d.reasons[int(number)-1]
}

// With reads the data, transforms them, and finds the sizes of all variables.
func (p *Program) With(data model.Data) (*Direct, error) {
	b, err := p.with(data)
	if err != nil {
		return nil, err
	}
	d := &Direct{b: b}
	_, err = d.trace([]tensor.Param{{Name: "any", DType: tensor.F64}}, func(in []tensor.Value) *collector {
		t := &trial{in[0]}
		k, _ := t.key()
		return &collector{at: k, found: &d.Variables, value: func(_ int, b dist.Bijector, free []int) tensor.Value { return b.Forward(t.any.BroadcastTo(free...)) }}
	})
	return d, err
}

// Told returns what the program has printed while it read its data.
func (d *Direct) Told() []string { return d.b.notes }

// Of returns the variables of a block.
func (d *Direct) Of(block Block) []Variable {
	return slices.DeleteFunc(slices.Clone(d.Variables), func(v Variable) bool { return v.Block != block })
}

// Outputs returns the program (seed u64, draw u32, a number f64, each parameter…) → all variables, then the unconstrained numbers of each parameter, then
// a number for Rejection. It takes the values of those parameters that are given, and the unconstrained numbers of the others.
func (d *Direct) Outputs(given func(parameter string) bool) (*tensor.Func, error) {
	params := []tensor.Param{{Name: "seed", DType: tensor.U64}, {Name: "draw", DType: tensor.U32}, {Name: "any", DType: tensor.F64}}
	const lead = 3
	for _, v := range d.Of(Parameters) {
		p := tensor.Param{Name: "of:" + v.Name, DType: tensor.F64, Shape: v.Free}
		if given(v.Name) {
			p.Shape = v.Shape
		}
		params = append(params, p)
	}
	return d.trace(params, func(in []tensor.Value) *collector {
		key := rng.Key{Seed: in[0], Chain: tensor.ZerosLike(in[1]), Draw: in[1], Purpose: rng.PurposePredictive}
		return &collector{at: key, found: new([]Variable), value: func(i int, b dist.Bijector, _ []int) tensor.Value {
			if given(d.Variables[i].Name) {
				return in[lead+i]
			}
			return b.Forward(in[lead+i])
		}}
	})
}

// trace runs the blocks that have variables of the output.
func (d *Direct) trace(params []tensor.Param, host func(in []tensor.Value) *collector) (*tensor.Func, error) {
	var problem error
	f, err := tensor.Trace("outputs", tensor.F64, params, func(in []tensor.Value) []tensor.Value {
		h, number := host(in), in[slices.IndexFunc(params, func(p tensor.Param) bool { return p.Name == "any" })]
		h.tree = d.b.tree
		m := d.b.machine(&lanes.Space{Float: tensor.F64, Trace: number})
		m.keys, m.typing = h.key, typing{locals: true, drops: true}
		problem = m.guarded(func() {
			m.parameters(d.b, h)
			m.transformed(d.b, h)
			h.block = GeneratedQuantities
			m.generate(d.b, h)
		})
		d.mu.Lock()
		defer d.mu.Unlock()
		d.reasons = m.rejection.reasons
		return slices.Concat(h.values, h.free, []tensor.Value{tensor.In(number, m.space.Tensor(m.rejection.first))})
	})
	if problem != nil {
		return nil, d.b.source.WithLine(problem)
	}
	return f, err
}

// collector is a host that keeps the variables of the output.
type collector struct {
	tree         *syntax.Program
	at           rng.Key
	value        func(parameter int, b dist.Bijector, free []int) tensor.Value
	block        Block
	found        *[]Variable
	values, free []tensor.Value
}

func (h *collector) latent(name string, c dist.Constraint, batch, event []int) tensor.Value {
	b, shape := library.Bijector(c), slices.Concat(batch, event)
	v := Variable{Name: name, Shape: shape, Free: b.UnconstrainedShape(shape)}
	v.byColumns = len(v.Free) == len(shape) && slices.ContainsFunc(declarations(h.tree.Parameters), func(d *syntax.Declaration) bool {
		return siteName(d.Name) == name && d.Type.Kind == syntax.Matrix
	})
	x := h.value(len(h.values), b, v.Free)
	*h.found, h.values, h.free = append(*h.found, v), append(h.values, x), append(h.free, b.Inverse(x))
	return x
}

func (h *collector) record(name string, x tensor.Value, _ bool) {
	*h.found, h.values = append(*h.found, Variable{Name: name, Block: max(h.block, TransformedParameters), Shape: x.Shape()}), append(h.values, x.Convert(tensor.F64))
}

func (*collector) observe(string, dist.Distribution, tensor.Value) {}
func (*collector) factor(string, tensor.Value)                     {}
func (h *collector) key() (rng.Key, bool)                          { return h.at, true }

// Declared is what a program's text says of a variable.
type Declared struct {
	Name       string
	Type       string // int, real or complex; "" of a tuple
	Dimensions int    // of its arrays, and of a vector or matrix
	Parts      []Declared
}

// Declarations returns the data, the parameters, the transformed parameters and the generated quantities.
func (p *Program) Declarations() (blocks [4][]Declared) {
	for i, b := range []*syntax.Block{p.tree.Data, p.tree.Parameters, p.tree.TransformedParameters, p.tree.GeneratedQuantities} {
		for _, d := range topOf(b) {
			blocks[i] = append(blocks[i], declared(d.Name, d.Type))
		}
	}
	return blocks
}

func declared(name string, t *syntax.Declared) Declared {
	out := Declared{Name: name, Type: "real", Dimensions: t.Type().Axes()}
	switch {
	case t.Parts != nil:
		out.Type = ""
		for _, part := range t.Parts {
			out.Parts = append(out.Parts, declared("", part))
		}
	case t.Kind == syntax.Int:
		out.Type = "int"
	case t.Type().IsComplex():
		out.Type = "complex"
	}
	return out
}

// DataName returns what files of data and of starting values call a variable: t.1 for a part of a tuple. Split makes z.real of z.
func (v Variable) DataName() string { return strings.ReplaceAll(v.Name, ":", ".") }
