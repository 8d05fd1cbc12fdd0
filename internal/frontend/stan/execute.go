package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// execute runs all blocks after data and transformed data.
func (b *boundProgram) execute(m *interpreter, h handler) error {
	return m.catch(func() {
		m.logDensity(b, h)
		m.emitSites(b, h)
		m.generate(b, h)
	})
}

// logDensity runs the blocks that define the log density, whose terms it leaves in m.terms.
func (m *interpreter) logDensity(b *boundProgram, h handler) {
	m.keys, m.level = h.key, autodiffLevel{localsAreVars: true, propto: !b.keepsConstants}
	m.parameters(b, h)
	if len(m.jacobians) == 0 {
		m.addDummyParameter(b, h)
	}
	m.runStage(b, false, func(m *interpreter) {
		m.transformed(b)
		if b.tree.Model != nil {
			m.scoped(func() outcome { return m.run(b.tree.Model.Statements, nil) })
		}
	})
	m.outputs(b, h, b.tree.TransformedParameters)
}

// parameters runs the parameters block.
func (m *interpreter) parameters(b *boundProgram, h handler) {
	for _, d := range declarations(b.tree.Parameters) {
		m.pos = d.Pos
		m.parameter(d, h)
	}
}

// transformed runs the transformed parameters block.
func (m *interpreter) transformed(b *boundProgram) {
	t := b.tree.TransformedParameters
	if t == nil {
		return
	}
	m.run(t.Statements, nil)
	for _, d := range declarations(t) {
		m.validate(d)
	}
}

const noParameters = "this program has no parameters, and none__ stands for them: drey predict draws its generated quantities"

// addDummyParameter gives the sampler something to sample in a program that has no parameters and only simulates.
func (m *interpreter) addDummyParameter(b *boundProgram, h handler) {
	if len(b.random) == 0 {
		panic(&syntax.Error{Message: "this program has no parameters, and no generated quantities with random numbers: there is nothing to sample"})
	}
	m.state.Trace = h.latent("none__", dist.Real, nil, nil)
	h.factor("none__ is standard normal", m.state.Trace.Square().Mul(-0.5))
	m.printed = append(m.printed, noParameters)
}

// parameter declares a parameter and gets its value from the handler.
func (m *interpreter) parameter(d *syntax.Declaration, h handler) {
	defer m.profiler.line(d.Pos)()
	v := &values.Value{Type: d.Type.Type(), Shape: m.shape(d.Type)}
	if v.Size() == 0 {
		m.declare(d.Name, values.FromSlice(v.Type, v.Shape, nil), true)
		return
	}
	if slices.Contains(v.Shape, m.rows) {
		cannotStream("each row has a parameter of its own")
	}
	m.countParameters(v.Size())
	c := m.constraint(d.Type, v.Shape)
	n := len(v.Shape) - c.EventDim()
	v.Traced = h.latent(siteName(d.Name), c, v.Shape[:n:n], v.Shape[n:])
	if !m.state.Trace.IsValid() {
		m.state.Trace = v.Traced
	}
	m.declare(d.Name, v, true)
	m.scope.names[d.Name].set = setOf(d.Type)
	m.jacobians = append(m.jacobians, func() tensor.Value {
		b := library.Bijector(c)
		return library.LogJacobian(b, b.Inverse(v.Traced))
	})
}

// siteName returns a variable's name in the output: t:1 for a part of a tuple, as in Stan.
func siteName(variable string) string { return strings.ReplaceAll(variable, ".", ":") }

// outputs passes the non-empty variables of a block to the handler.
func (m *interpreter) outputs(b *boundProgram, h handler, block *syntax.Block) {
	for _, d := range declarations(block) {
		if m.pos = d.Pos; m.scope.names[d.Name].value.Size() > 0 {
			x := tensor.In(m.state.Trace, m.state.Tensor(m.scope.names[d.Name].value))
			h.record(siteName(d.Name), x, block == b.tree.GeneratedQuantities && b.random[rootName(d.Name)])
		}
	}
}
