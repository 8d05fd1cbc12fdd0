package stan

import (
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Block identifies a program block whose variables appear in the output.
type Block int

// The blocks, in program order.
const (
	Parameters Block = iota
	TransformedParameters
	GeneratedQuantities
)

// Variable is a non-empty variable of the output.
type Variable struct {
	Name          string
	Block         Block
	Shape         []int
	Unconstrained []int // shape on the unconstrained scale; for parameters only
	// columnMajor is set if Stan orders the unconstrained elements of each matrix by column. drey orders them by row.
	columnMajor bool
}

// Instance is a program with its data. It computes all output variables from values of the parameters, like write_array
// in Stan's model class.
type Instance struct {
	b         *boundProgram
	Variables []Variable

	mu      sync.Mutex
	reasons []string // why draws can be rejected
}

// Rejection explains why a draw's generated quantities are NaN, given the last result of Outputs. It returns "" if the
// draw was not rejected.
func (d *Instance) Rejection(number float64) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if number < 1 || int(number) > len(d.reasons) {
		return ""
	}
	return d.reasons[int(number)-1]
}

// With reads and transforms the data, and determines the sizes of all variables.
func (p *Program) With(data model.Data) (*Instance, error) {
	b, err := p.with(data)
	if err != nil {
		return nil, err
	}
	d := &Instance{b: b}
	_, err = d.trace([]tensor.Param{{Name: "any", DType: tensor.F64}}, func(in []tensor.Value) *outputHandler {
		t := &dryRunHandler{in[0]}
		k, _ := t.key()
		return &outputHandler{at: k, found: &d.Variables, value: func(_ int, b dist.Bijector, free []int) tensor.Value { return b.Forward(t.any.BroadcastTo(free...)) }}
	})
	return d, err
}

// Printed returns what the program printed while it processed its data.
func (d *Instance) Printed() []string { return d.b.notes }

// Of returns the variables of a block.
func (d *Instance) Of(block Block) []Variable {
	return slices.DeleteFunc(slices.Clone(d.Variables), func(v Variable) bool { return v.Block != block })
}

// Outputs returns a function of (seed u64, draw u32, an arbitrary f64, each parameter…). Its results are all variables,
// then the unconstrained value of each parameter, then a code for Rejection. Parameters for which given is true are
// passed on the constrained scale, the others on the unconstrained scale.
func (d *Instance) Outputs(given func(parameter string) bool) (*tensor.Func, error) {
	params := []tensor.Param{{Name: "seed", DType: tensor.U64}, {Name: "draw", DType: tensor.U32}, {Name: "any", DType: tensor.F64}}
	const lead = 3
	for _, v := range d.Of(Parameters) {
		p := tensor.Param{Name: "of:" + v.Name, DType: tensor.F64, Shape: v.Unconstrained}
		if given(v.Name) {
			p.Shape = v.Shape
		}
		params = append(params, p)
	}
	return d.trace(params, func(in []tensor.Value) *outputHandler {
		key := rng.Key{Seed: in[0], Chain: tensor.ZerosLike(in[1]), Draw: in[1], Purpose: rng.PurposePredictive}
		return &outputHandler{at: key, found: new([]Variable), value: func(i int, b dist.Bijector, _ []int) tensor.Value {
			if given(d.Variables[i].Name) {
				return in[lead+i]
			}
			return b.Forward(in[lead+i])
		}}
	})
}

// trace runs the blocks that declare output variables.
func (d *Instance) trace(params []tensor.Param, host func(in []tensor.Value) *outputHandler) (*tensor.Func, error) {
	var problem error
	f, err := tensor.Trace("outputs", tensor.F64, params, func(in []tensor.Value) []tensor.Value {
		h, number := host(in), in[slices.IndexFunc(params, func(p tensor.Param) bool { return p.Name == "any" })]
		h.tree = d.b.tree
		m := d.b.newInterpreter(&values.State{Float: tensor.F64, Trace: number})
		m.keys, m.level = h.key, autodiffLevel{localsAreVars: true, propto: true}
		problem = m.catch(func() {
			m.parameters(d.b, h)
			m.transformed(d.b)
			m.outputs(d.b, h, d.b.tree.TransformedParameters)
			h.block = GeneratedQuantities
			m.generate(d.b, h)
		})
		d.mu.Lock()
		defer d.mu.Unlock()
		d.reasons = m.rejection.reasons
		return slices.Concat(h.values, h.free, []tensor.Value{tensor.In(number, m.state.Tensor(m.rejection.first))})
	})
	if problem != nil {
		return nil, d.b.source.WithLine(problem)
	}
	return f, err
}

// outputHandler is a handler that collects the output variables.
type outputHandler struct {
	tree         *syntax.Program
	at           rng.Key
	value        func(parameter int, b dist.Bijector, free []int) tensor.Value
	block        Block
	found        *[]Variable
	values, free []tensor.Value
}

func (h *outputHandler) latent(name string, c dist.Constraint, batch, event []int) tensor.Value {
	b, shape := library.Bijector(c), slices.Concat(batch, event)
	v := Variable{Name: name, Shape: shape, Unconstrained: b.UnconstrainedShape(shape)}
	v.columnMajor = len(v.Unconstrained) == len(shape) && slices.ContainsFunc(declarations(h.tree.Parameters), func(d *syntax.Declaration) bool {
		return siteName(d.Name) == name && d.Type.Kind == syntax.Matrix
	})
	x := h.value(len(h.values), b, v.Unconstrained)
	*h.found, h.values, h.free = append(*h.found, v), append(h.values, x), append(h.free, b.Inverse(x))
	return x
}

func (h *outputHandler) record(name string, x tensor.Value, _ bool) {
	*h.found, h.values = append(*h.found, Variable{Name: name, Block: max(h.block, TransformedParameters), Shape: x.Shape()}), append(h.values, x.Convert(tensor.F64))
}

func (*outputHandler) observe(string, dist.Distribution, tensor.Value) {}
func (*outputHandler) factor(string, tensor.Value)                     {}
func (h *outputHandler) key() (rng.Key, bool)                          { return h.at, true }

// VariableType is the name and type of a variable as declared in the program.
type VariableType struct {
	Name       string
	Type       string // int, real or complex; "" for a tuple
	Dimensions int    // array dimensions plus those of a vector or matrix
	Parts      []VariableType
}

// Declarations returns the data, the parameters, the transformed parameters and the generated quantities.
func (p *Program) Declarations() (blocks [4][]VariableType) {
	for i, b := range []*syntax.Block{p.tree.Data, p.tree.Parameters, p.tree.TransformedParameters, p.tree.GeneratedQuantities} {
		for _, d := range topLevel(b) {
			blocks[i] = append(blocks[i], variableType(d.Name, d.Type))
		}
	}
	return blocks
}

func variableType(name string, t *syntax.SizedType) VariableType {
	out := VariableType{Name: name, Type: "real", Dimensions: t.Type().Rank()}
	switch {
	case t.Parts != nil:
		out.Type = ""
		for _, part := range t.Parts {
			out.Parts = append(out.Parts, variableType("", part))
		}
	case t.Kind == syntax.Int:
		out.Type = "int"
	case t.Type().IsComplex():
		out.Type = "complex"
	}
	return out
}

// DataName returns the variable's name in data and init files: t.1 for a part of a tuple. SplitComplex derives z.real
// from z.
func (v Variable) DataName() string { return strings.ReplaceAll(v.Name, ":", ".") }
