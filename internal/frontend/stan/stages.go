package stan

import (
	"maps"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file keeps the traces of a program's blocks. Package model runs a model function once for each of its programs,
// and interpreting loops takes time in proportion to the data. So a stage is interpreted once, and afterwards only its
// instructions are copied.

// stageKey identifies the trace of a stage: the blocks of the log density, or the generated quantities.
type stageKey struct {
	generated, propto bool
	float             tensor.DType
}

// stageCache holds the traced stages of a program. It is safe for concurrent use.
type stageCache struct {
	readsTarget bool // the log density calls target()

	mu     sync.Mutex
	stages map[stageKey]*stage
}

// stage is a traced part of a program. Its function takes the target so far, the traced variables and the columns.
type stage struct {
	f        *tensor.Func
	inputs   []string // the names of the variables
	columns  []string
	results  map[tensor.Value]int // the index of each traced value below among the function's results
	declared []*variable
	terms    []*term
	printed  []string
	loopRuns []loopRun
}

// runStage calls run, which may read the variables of the program's top level, declare more, and add terms.
func (m *interpreter) runStage(b *boundProgram, generated bool, run func(m *interpreter)) {
	if m.stages == nil {
		run(m)
		return
	}
	target := values.Real(0)
	if m.stages.readsTarget && !generated {
		target = m.target()
	}
	m.replay(m.stages.get(stageKey{generated, m.level.propto, m.state.Float}, func() *stage { return m.traceStage(b, run) }), target)
}

func (c *stageCache) get(key stageKey, trace func() *stage) *stage {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stages[key] == nil {
		c.stages[key] = trace()
	}
	return c.stages[key]
}

// traceStage traces run as a function of its own.
func (m *interpreter) traceStage(b *boundProgram, run func(m *interpreter)) *stage {
	s, params := &stage{results: map[tensor.Value]int{}}, []tensor.Param{{DType: m.state.Float}}
	for _, name := range slices.Sorted(maps.Keys(m.scope.names)) {
		if v := m.scope.names[name].value; !v.Known() {
			s.inputs, params = append(s.inputs, name), append(params, tensor.Param{DType: m.state.Float, Shape: v.Shape})
		}
	}
	var problem, err error
	s.f, err = tensor.Trace("stan", m.state.Float, params, func(in []tensor.Value) []tensor.Value {
		inner := b.newInterpreter(&values.State{Float: m.state.Float, Trace: in[0], Constants: b.constants, Column: s.column(b, in[0]), Memo: m.state.Memo})
		inner.keys, inner.level, inner.declared = noKey, m.level, m.declared
		inner.jacobians = []func() tensor.Value{func() tensor.Value { return in[0] }}
		for name, v := range m.scope.names {
			inner.scope.names[name] = v.mapped(func(tensor.Value) tensor.Value { return in[1+slices.Index(s.inputs, name)] })
		}
		problem = inner.catch(func() { run(inner) })
		return s.keep(inner, m.declared, in[0])
	})
	if problem != nil {
		panic(problem)
	}
	if err != nil {
		panic(err)
	}
	return s
}

// column returns a function that makes each pooled constant a parameter of the stage when it is first used.
func (s *stage) column(b *boundProgram, trace tensor.Value) func(name string) tensor.Value {
	made := map[string]tensor.Value{}
	return func(name string) tensor.Value {
		if _, ok := made[name]; !ok {
			c := b.constants.Named(name)
			made[name] = tensor.NewInput(trace, tensor.Param{DType: c.DTypeIn(tensor.FloatType(trace)), Shape: c.Shape})
			s.columns = append(s.columns, name)
		}
		return made[name]
	}
}

// keep notes what a stage has added to an interpreter, and returns the traced values in that after first.
func (s *stage) keep(m *interpreter, declared int, first tensor.Value) []tensor.Value {
	results := []tensor.Value{first}
	note := func(x tensor.Value) tensor.Value {
		if _, ok := s.results[x]; !ok {
			s.results[x], results = len(results), append(results, x)
		}
		return x
	}
	for _, name := range slices.Sorted(maps.Keys(m.scope.names)) {
		if v := m.scope.names[name]; v.number > declared {
			s.declared = append(s.declared, v.mapped(note))
		}
	}
	for _, t := range m.terms {
		s.terms = append(s.terms, t.mapped(note))
	}
	s.printed, s.loopRuns = m.printed, m.loopRuns
	return results
}

// replay copies a stage into the current trace.
func (m *interpreter) replay(s *stage, target *values.Value) {
	args := []tensor.Value{tensor.In(m.state.Trace, m.state.Tensor(target))}
	for _, name := range s.inputs {
		args = append(args, m.scope.names[name].value.Traced)
	}
	for _, name := range s.columns {
		args = append(args, m.state.Pooled(name))
	}
	results := s.f.ApplyWith(nil, args...)
	copied := func(x tensor.Value) tensor.Value { return results[s.results[x]] }
	for _, v := range s.declared {
		m.scope.names[v.name], m.declared = v.mapped(copied), max(m.declared, v.number)
	}
	for _, t := range s.terms {
		m.terms = append(m.terms, t.mapped(copied))
	}
	m.printed, m.loopRuns = append(m.printed, s.printed...), append(m.loopRuns, s.loopRuns...)
}

// mappedValue returns v with f applied to its tensor, if it has one.
func mappedValue(v *values.Value, f func(tensor.Value) tensor.Value) *values.Value {
	if v.Known() {
		return v
	}
	out := *v
	out.Traced = f(v.Traced)
	return &out
}

// mapped returns a copy of a variable with f applied to its tensor.
func (v *variable) mapped(f func(tensor.Value) tensor.Value) *variable {
	out := *v
	out.value = mappedValue(v.value, f)
	return &out
}

// mapped returns a copy of a term with f applied to its tensors.
func (t *term) mapped(f func(tensor.Value) tensor.Value) *term {
	out := *t
	if t.observation != nil {
		o := *t.observation
		out.observation, o.args = &o, slices.Clone(o.args)
	}
	out.eachValue(func(v **values.Value) { *v = mappedValue(*v, f) })
	return &out
}

// newStageCache returns an empty cache.
func newStageCache(p *syntax.Program) *stageCache {
	reads := slices.ContainsFunc([]*syntax.Block{p.TransformedParameters, p.Model}, func(b *syntax.Block) bool {
		return b != nil && readsTarget(b, map[*syntax.Function]bool{})
	})
	return &stageCache{readsTarget: reads, stages: map[stageKey]*stage{}}
}
