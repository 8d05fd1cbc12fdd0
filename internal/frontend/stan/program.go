package stan

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/check"
	"github.com/drey-sampler/drey/internal/frontend/stan/convert"
	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Program is a program in Stan's language.
type Program struct {
	tree   *syntax.Program
	source *syntax.Source
	seed   uint32 // of random numbers in transformed data
}

// Read reads a program and checks it. include returns the text of a file that it includes; nil: it can't include any.
func Read(text string, include func(name string) (string, error)) (*Program, error) {
	tree, source, err := syntax.Parse(text, include)
	if err == nil {
		err = source.WithLine(check.Program(tree))
	}
	if err != nil {
		return nil, err
	}
	return &Program{tree: tree, source: source}, nil
}

// Seeded returns the program with other random numbers in its transformed data.
func (p *Program) Seeded(seed uint32) *Program { return &Program{p.tree, p.source, seed} }

// Text returns the program with what it includes in place.
func (p *Program) Text() string { return p.source.Whole() }

// Go returns the source of a main package with the same model, whose name is that of the program's file.
func (p *Program) Go(name string) ([]byte, error) {
	source, err := convert.Source(p.tree, name)
	return source, p.source.WithLine(err)
}

// Function returns the program as a model function. It runs it for the data that the model gets.
func (p *Program) Function() model.Function { return model.FunctionFor(p.bind) }

// bound is a program with its data.
type bound struct {
	*Program
	known     map[string]*lanes.Value // data and transformed data
	constants *lanes.Constants
	loops     *manners
	random    map[string]bool // generated quantities that are random
	notes     []string
	groups    map[string][]string // the names that ints of the data have, from 1

	keepsConstants bool // ~ and _lupdf drop nothing
}

// with reads the data and transforms them.
func (p *Program) with(data model.Data) (*bound, error) {
	b := &bound{Program: p, known: map[string]*lanes.Value{}, constants: lanes.NewConstants(), loops: newManners(), groups: map[string][]string{}, random: randomNames(p.tree.GeneratedQuantities)}
	err := b.read(data)
	if err == nil {
		err = b.transform()
	}
	return b, p.source.WithLine(err)
}

// bind runs the program once with its data, to see that it runs and which arrays its programs need.
func (p *Program) bind(data model.Data) (*model.Bound, error) {
	b, err := p.with(data)
	if err != nil {
		return nil, err
	}
	if err := b.try(); err != nil {
		return nil, p.source.WithLine(err)
	}
	b.constants.Complete = true
	fields, columns := b.columns()
	return &model.Bound{
		Fields: fields, Data: columns, Notes: b.notes, Function: b.run, Anew: true, Complete: b.complete, Likelihood: b.likelihood(),
		Language: model.Stan, NonCentred: p.nonCentred(),
		Normalised: b.normalised().run, Unnormalised: unnormalisedPriors(p.tree),
	}, nil
}

// transform runs the block 'transformed data'.
func (b *bound) transform() error {
	if b.tree.TransformedData == nil {
		return nil
	}
	m := b.machine(&lanes.Space{Float: tensor.F64})
	err := m.guarded(func() {
		m.run(b.tree.TransformedData.Statements, nil)
		for _, d := range declarations(b.tree.TransformedData) {
			b.keep(m, d)
		}
	})
	b.notes = append(b.notes, fewOf(m.told)...)
	return err
}

// keep checks a variable of the data or the transformed data, and keeps its value.
func (b *bound) keep(m *machine, d *syntax.Declaration) {
	m.satisfies(d)
	v := m.scope.names[d.Name].value
	b.known[d.Name] = v
	if b.groups[d.Name] == nil { // else the column has the names
		b.constants.Name(d.Name, v.Shape, v.Numbers)
	}
}

// topOf returns the variables at the top of a block.
func topOf(b *syntax.Block) (out []*syntax.Declaration) {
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

// declarations is topOf with the parts in the place of a variable that has some.
func declarations(b *syntax.Block) (out []*syntax.Declaration) {
	for _, d := range topOf(b) {
		out = append(out, leavesOf(d)...)
	}
	return out
}

func leavesOf(d *syntax.Declaration) (out []*syntax.Declaration) {
	t := d.Type.Type()
	for i := range t.Split() {
		out = append(out, leavesOf(&syntax.Declaration{Place: d.Place, Name: partName(d.Name, t, i), Type: partOf(d.Type, i)})...)
	}
	if out == nil {
		return []*syntax.Declaration{d}
	}
	return out
}

// try runs the program with values that stand for those of its parameters.
func (b *bound) try() error {
	var problem error
	_, err := tensor.Trace("stan", tensor.F64, []tensor.Param{{Name: "any", DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		h := &trial{any: in[0]}
		m := b.machine(&lanes.Space{Float: tensor.F64, Trace: in[0], Constants: b.constants})
		problem = b.play(m, h)
		b.notes = append(b.notes, fewOf(m.told)...)
		return in
	})
	if problem == nil {
		problem = err
	}
	return problem
}

// columns returns the data as fields of a model: what the program declares, and other arrays that it needs.
func (b *bound) columns() ([]dataset.Field, model.Data) {
	var fields []dataset.Field
	data := model.Data{}
	add := func(name string, d tensor.DType, shape []int, x []float64) {
		if len(x) == 0 || slices.ContainsFunc(fields, func(f dataset.Field) bool { return f.Name == name }) {
			return
		}
		// Gradients guard against a column that may be infinite with a copy of it, which makes a regression's step three times as long.
		f := dataset.Field{Name: name, DType: d, Infinite: slices.ContainsFunc(x, func(y float64) bool { return math.Abs(y) > math.MaxFloat32 })}
		if slices.ContainsFunc(x, math.IsNaN) {
			f.Kind = dataset.Partial
		}
		if d == tensor.I32 {
			ints := make([]int64, len(x))
			for i, n := range x {
				ints[i] = int64(n)
			}
			data[name] = model.Array{Shape: shape, I64: ints}
		} else {
			data[name] = model.Array{Shape: shape, F64: x}
		}
		fields = append(fields, f)
	}
	for _, c := range b.constants.Found {
		add(c.Name, c.DType, c.Shape, c.X)
	}
	for _, d := range declarations(b.tree.Data) {
		v := b.known[d.Name]
		if d.Type.Kind == syntax.Int && len(v.Shape) == 0 {
			fields = append(fields, dataset.Field{Name: d.Name, Kind: dataset.Count})
			data[d.Name] = int(v.Numbers[0])
			continue
		}
		if names := b.groups[d.Name]; names != nil {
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

// run is the model's function.
func (b *bound) run(c *model.Context, in model.Inputs) {
	space := &lanes.Space{Float: in.Float(), Constants: b.constants, Column: in.Numbers}
	m := b.machine(space)
	if err := b.play(m, &sites{c: c}); err != nil {
		panic(&tensor.Error{Msg: b.source.WithLine(err).Error()})
	}
}

// fewOf returns the first lines that a block prints.
func fewOf(told []string) []string {
	const most = 20
	if len(told) <= most {
		return told
	}
	return append(told[:most:most], fmt.Sprintf("the program prints %d lines more", len(told)-most))
}

// likelihood returns the variable that has the log likelihood by observation, by the name that Stan's users give it; "" where there is none.
func (b *bound) likelihood() string {
	const name = "log_lik"
	all := slices.Concat(declarations(b.tree.TransformedParameters), declarations(b.tree.GeneratedQuantities))
	if b.random[name] || !slices.ContainsFunc(all, func(d *syntax.Declaration) bool { return d.Name == name }) {
		return ""
	}
	return name
}
