package stan

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/frontend/stan/convert"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/typecheck"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Program is a parsed and type-checked Stan program.
type Program struct {
	tree   *syntax.Program
	source *syntax.Source
	seed   uint32 // for _rng calls in transformed data

	solverRules library.SolverRules
}

// Read parses and type-checks a program. include returns the text of an included file; if it is nil, #include is an
// error.
func Read(text string, include func(name string) (string, error)) (*Program, error) {
	tree, source, err := syntax.Parse(text, include)
	if err == nil {
		err = source.WithLine(typecheck.Program(tree))
	}
	if err != nil {
		return nil, err
	}
	return &Program{tree: tree, source: source}, nil
}

// Seeded returns the program with a different seed for the random numbers in transformed data.
func (p *Program) Seeded(seed uint32) *Program {
	seeded := *p
	seeded.seed = seed
	return &seeded
}

// Text returns the source with all includes expanded.
func (p *Program) Text() string { return p.source.Expanded() }

// Notes returns remarks on the text of a valid program.
func (p *Program) Notes() []string {
	if len(p.tree.OldArrays) == 0 {
		return nil
	}
	return []string{p.tree.OldArrays[0].Place() + ": the program uses the array syntax that Stan 2.33 removed; " +
		"drey reads real x[N] as array[N] real x"}
}

// Go returns the source of a Go main package with the same model. name is the base name of the program's file.
func (p *Program) Go(name string) ([]byte, error) {
	source, err := convert.Source(p.tree, name)
	return source, p.source.WithLine(err)
}

// Function returns the program as a model function, which is specialized anew for each data set.
func (p *Program) Function() model.Function {
	return p.function(func(*boundProgram) {})
}

// function is Function, which also passes each specialization to bound.
func (p *Program) function(bound func(*boundProgram)) model.Function {
	return model.FunctionFor(func(data model.Data) (*model.Bound, error) {
		b, err := p.bind(data)
		if err != nil {
			return nil, err
		}
		bound(b)
		return b.model(), nil
	})
}

// boundProgram is a program bound to its data.
type boundProgram struct {
	*Program
	known     map[string]*values.Value // data and transformed data
	constants *values.Constants
	loops     *strategyCache
	stages    *stageCache
	memo      *atomic.Pointer[values.Memo] // of the dry run; the next trace takes it, and has the last use for it
	random    map[string]bool              // the generated quantities that depend on random numbers
	notes     []string
	loopRuns  []loopRun           // of the dry run
	levels    map[string][]string // the factor levels of int variables in the data; the first is 1

	keepsConstants bool // ~ and _lupdf drop nothing
}

// unbound returns the program before it has read any data.
func (p *Program) unbound() *boundProgram {
	b := &boundProgram{Program: p, known: map[string]*values.Value{}, constants: values.NewConstants(), loops: newStrategyCache(), levels: map[string][]string{}, random: randomNames(p.tree.GeneratedQuantities)}
	b.stages, b.memo = newStageCache(p.tree), new(atomic.Pointer[values.Memo])
	return b
}

// with reads and transforms the data.
func (p *Program) with(data model.Data) (*boundProgram, error) {
	b := p.unbound()
	err := b.read(data)
	if err == nil {
		err = b.transform()
	}
	return b, p.source.WithLine(err)
}

// bind runs the program once with its data, to report errors and to collect the constant arrays that its traces need.
func (p *Program) bind(data model.Data) (*boundProgram, error) {
	b, err := p.with(data)
	if err != nil {
		return nil, err
	}
	if err := b.dryRun(); err != nil {
		return nil, p.source.WithLine(err)
	}
	b.constants.Frozen = true
	return b, nil
}

// model describes the program to package model.
func (b *boundProgram) model() *model.Bound {
	fields, columns := b.columns()
	return &model.Bound{
		Fields: fields, Data: columns, Notes: b.notes, Function: b.run, Anew: true, Complete: b.completeData, Likelihood: b.likelihood(),
		Language: model.Stan, NonCentred: b.nonCentred(), Measure: likelihoodMeasure(b.tree, b.likelihood()),
		Normalised: b.normalised().run, Unnormalised: unnormalisedPriors(b.tree),
	}
}

// transform runs the transformed data block.
func (b *boundProgram) transform() error {
	if b.tree.TransformedData == nil {
		return nil
	}
	m := b.newInterpreter(&values.State{Float: tensor.F64})
	err := m.catch(func() {
		m.run(b.tree.TransformedData.Statements, nil)
		for _, d := range declarations(b.tree.TransformedData) {
			b.keep(m, d)
		}
	})
	b.notes = append(b.notes, truncateLines(m.printed)...)
	return err
}

// keep validates a variable of data or transformed data, and stores its value.
func (b *boundProgram) keep(m *interpreter, d *syntax.Declaration) {
	m.validate(d)
	v := m.scope.names[d.Name].value
	b.known[d.Name] = v
	if b.levels[d.Name] == nil { // otherwise the column of that name holds the levels
		b.constants.Register(d.Name, v.Shape, v.Numbers)
	}
}

// topLevel returns the top-level declarations of a block.
func topLevel(b *syntax.Block) (out []*syntax.Declaration) {
	if b == nil {
		return nil
	}
	for _, s := range b.Statements {
		if d, ok := s.(*syntax.Declaration); ok {
			out = append(out, d)
		}
	}
	return out
}

// declarations is like topLevel, but replaces tuples and complex variables by their parts.
func declarations(b *syntax.Block) (out []*syntax.Declaration) {
	for _, d := range topLevel(b) {
		out = append(out, leavesOf(d)...)
	}
	return out
}

func leavesOf(d *syntax.Declaration) (out []*syntax.Declaration) {
	t := d.Type.Type()
	for i := range t.PartTypes() {
		out = append(out, leavesOf(&syntax.Declaration{Pos: d.Pos, Name: partName(d.Name, t, i), Type: partOf(d.Type, i)})...)
	}
	if out == nil {
		return []*syntax.Declaration{d}
	}
	return out
}

// dryRun runs the program with placeholders for its parameters.
func (b *boundProgram) dryRun() error {
	var problem error
	_, err := tensor.Trace("stan", tensor.F64, []tensor.Param{{Name: "any", DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		h := &dryRunHandler{any: in[0]}
		m := b.newInterpreter(&values.State{Float: tensor.F64, Trace: in[0], Constants: b.constants})
		m.stages = b.stages
		problem = b.execute(m, h)
		b.memo.Store(m.state.Memo)
		b.notes, b.loopRuns = append(b.notes, truncateLines(m.printed)...), m.loopRuns
		return in
	})
	return cmp.Or(problem, err)
}

// columns returns the model's data fields: the declared data and the other constant arrays that the traces need.
func (b *boundProgram) columns() ([]dataset.Field, model.Data) {
	var fields []dataset.Field
	data := model.Data{}
	add := func(name string, d tensor.DType, shape []int, x []float64) {
		if len(x) == 0 || slices.ContainsFunc(fields, func(f dataset.Field) bool { return f.Name == name }) {
			return
		}
		// The gradient makes a guarded copy of a column that may be infinite, which triples the time of a regression's
		// step.
		f := dataset.Field{Name: name, DType: d, Infinite: slices.ContainsFunc(x, func(y float64) bool { return math.Abs(y) > math.MaxFloat32 })}
		if slices.ContainsFunc(x, math.IsNaN) {
			f.Kind = dataset.Partial
		}
		if d == tensor.I32 {
			ints := make([]int64, len(x))
			for i, n := range x {
				ints[i] = int64(tensor.EncodeFloat(tensor.I64, n)) // int64(NaN) depends on the CPU
			}
			data[name] = model.Array{Shape: shape, I64: ints}
		} else {
			data[name] = model.Array{Shape: shape, F64: x}
		}
		fields = append(fields, f)
	}
	for _, c := range b.constants.Arrays {
		add(c.Name, c.DType, c.Shape, c.X)
	}
	for _, d := range declarations(b.tree.Data) {
		v := b.known[d.Name]
		if d.Type.Kind == syntax.Int && len(v.Shape) == 0 {
			fields = append(fields, dataset.Field{Name: d.Name, Kind: dataset.Count})
			data[d.Name] = int(v.Numbers[0])
			continue
		}
		if names := b.levels[d.Name]; names != nil {
			a := model.Array{Shape: v.Shape}
			for _, n := range v.Numbers {
				a.Text = append(a.Text, names[int(n)-1])
			}
			fields, data[d.Name] = append(fields, dataset.Field{Name: d.Name, Kind: dataset.Groups, Levels: names}), a
			continue
		}
		dtype := tensor.Invalid
		if d.Type.Kind == syntax.Int {
			dtype = tensor.I32
		}
		add(d.Name, dtype, v.Shape, v.Numbers)
	}
	return fields, data
}

// run is the model function.
func (b *boundProgram) run(c *model.Context, in model.Inputs) {
	space := &values.State{Float: in.Float(), Constants: b.constants, Column: in.Numbers, Memo: b.memo.Swap(nil)}
	m := b.newInterpreter(space)
	m.stages = b.stages
	if err := b.execute(m, &modelHandler{c: c}); err != nil {
		panic(&tensor.Error{Msg: b.source.WithLine(err).Error()})
	}
}

// truncateLines limits the printed output of a block to its first lines.
func truncateLines(told []string) []string {
	const most = 20
	if len(told) <= most {
		return told
	}
	return append(told[:most:most], fmt.Sprintf("the program prints %d lines more", len(told)-most))
}

// likelihood returns "log_lik", the conventional name of the pointwise log likelihood, if the program has such a
// variable and it is not random. Otherwise it returns "".
func (b *boundProgram) likelihood() string {
	const name = "log_lik"
	all := slices.Concat(declarations(b.tree.TransformedParameters), declarations(b.tree.GeneratedQuantities))
	if b.random[name] || !slices.ContainsFunc(all, func(d *syntax.Declaration) bool { return d.Name == name }) {
		return ""
	}
	return name
}
