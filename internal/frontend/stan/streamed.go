package stan

// This file binds a program to a table that does not fit in memory. The table's columns are then traced, like
// parameters, and so is whatever transformed data computes from them. Only the sizes are known.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// streamedProgram is a program bound to a table. Its known data are the sizes.
type streamedProgram struct {
	*boundProgram
	survey   *dataset.Survey
	bound    *dataset.Bound
	head     model.Data // the first rows
	rowCount []string   // the sizes that are the number of rows

	statistics func() (map[string]*dataset.Statistics, error) // of the int vectors; the first call makes a pass
}

// NewOfParts returns the program's model for a table that is read in parts. Predictions bind new rows in memory.
func (p *Program) NewOfParts(precision model.Precision, name string, parts model.Parts) (*model.Model, error) {
	s := &streamedProgram{boundProgram: p.unbound(), survey: dataset.NewSurvey(parts)}
	s.statistics = sync.OnceValues(s.measure)
	if err := s.bindColumns(precision.Float()); err != nil {
		return nil, p.source.WithLine(err)
	}
	places, err := s.dryRun()
	if err != nil {
		return nil, p.source.WithLine(err)
	}
	m, err := model.FunctionFor(func(data model.Data) (*model.Bound, error) {
		if data == nil {
			return s.model(), nil
		}
		b, err := p.bind(data)
		if err != nil {
			return nil, err
		}
		return b.model(), nil
	}).New(precision, name, nil)
	if err != nil {
		return nil, err
	}
	m.Places = places
	return m, nil
}

func (s *streamedProgram) model() *model.Bound {
	normalised := *s
	normalised.boundProgram = s.normalised()
	return &model.Bound{
		Fields: s.bound.Fields, Streamed: s.bound, Notes: s.notes, Function: s.run, Anew: true, Complete: s.completeData,
		Language: model.Stan, NonCentred: s.nonCentred(), Normalised: normalised.run, Unnormalised: unnormalisedPriors(s.tree),
	}
}

// bindColumns matches the data block with the table's columns, and infers the sizes.
func (s *streamedProgram) bindColumns(float tensor.DType) error {
	head, err := s.survey.Head()
	if err != nil {
		return err
	}
	s.head = head.Plain()
	list := declarations(s.tree.Data)
	excerpts, err := s.findLevels(list)
	if err != nil {
		return err
	}
	var fields []dataset.Field
	sources := map[string]string{}
	for _, d := range list {
		if excerpts[d.Name] == nil {
			continue
		}
		f := dataset.Field{Name: d.Name}
		if f.Levels = s.levels[d.Name]; f.Levels != nil {
			f.Kind = dataset.Groups
		} else if d.Type.Kind == syntax.Int {
			f.DType = tensor.I32
		}
		fields = append(fields, f)
		sources[d.Name] = d.Name
	}
	if fields == nil {
		return errors.New("the program reads none of these data")
	}
	if s.bound, err = s.survey.Bind(fields, excerpts, sources, nil, float); err != nil {
		return err
	}
	for i, c := range s.bound.Columns {
		s.bound.Columns[i].Shape = slices.Concat(c.Shape[:1], s.head[c.Name].(dataset.Array).Shape[1:])
	}
	m := s.newInterpreter(&values.State{Float: tensor.F64})
	return m.catch(func() { s.readSizes(m, list) })
}

// findLevels sets the levels of the factors. It returns some values of each declared column, among them all levels.
func (s *streamedProgram) findLevels(list []*syntax.Declaration) (model.Data, error) {
	excerpts := model.Data{}
	var requests []dataset.TallyRequest
	for _, d := range list {
		switch x := s.head[d.Name].(type) {
		case error:
			return nil, syntax.Errorf(d.Pos, "%v", x)
		case dataset.Array:
			if excerpts[d.Name] = x; levelsOf(x) != nil {
				requests = append(requests, dataset.TallyRequest{Column: d.Name, Numbers: true})
			}
		}
	}
	tallies, err := s.survey.Tally(requests)
	for i, t := range tallies {
		name := requests[i].Column
		excerpts[name], s.levels[name] = t.Array, levelsOf(t.Array)
		s.notes = append(s.notes, codesNote(name, t.Array)...)
	}
	return excerpts, err
}

// readSizes is read for a table. The known value of a column has its full shape, but only its first rows.
func (s *streamedProgram) readSizes(m *interpreter, list []*syntax.Declaration) {
	data := maps.Clone(s.head)
	for _, c := range s.bound.Columns {
		data[c.Name] = dataset.Array{Shape: c.Shape}
	}
	wanted := inferLengths(list, data)
	for _, d := range list {
		if n, ok := d.Type.Upper.(*syntax.Variable); ok && wanted[n.Name] && d.Type.Kind == syntax.Int && s.head[d.Name] != nil {
			m.pos = d.Pos
			largest := s.extreme(d.Name, "max")
			data[n.Name], wanted[n.Name] = model.Array{I64: []int64{int64(largest)}}, false
			s.notes = append(s.notes, sizeNote(n.Name, float64(largest), d.Name))
		}
	}
	for _, d := range list {
		m.pos = d.Pos
		first, isColumn := s.head[d.Name].(dataset.Array)
		if !isColumn {
			m.declare(d.Name, dataValue(m, d, data), false)
			s.keep(m, d)
			continue
		}
		shape, got := m.shape(d.Type), data[d.Name].(dataset.Array).Shape
		if !sameElements(got, shape) {
			panic(shapeError(d, got, shape))
		}
		size, _ := baseVariable(slices.Concat(d.Type.ArrayDims, d.Type.Sizes)[0])
		s.rowCount = append(s.rowCount, size)
		s.known[d.Name] = values.FromSlice(d.Type.Type(), shape, elements(d, first))
	}
}

func (s *streamedProgram) measure() (map[string]*dataset.Statistics, error) {
	var measures []dataset.Measure
	for _, c := range s.bound.Columns {
		if c.DType == tensor.I32 && len(c.Shape) == 1 {
			measures = append(measures, dataset.Measure{Expression: dataset.Expression{Inputs: []string{c.Name}}})
		}
	}
	all, err := s.survey.Measure(s.bound.Encoding(tensor.F64), measures)
	out := map[string]*dataset.Statistics{}
	for i, x := range all {
		out[measures[i].Expression.Inputs[0]] = x
	}
	return out, err
}

// extreme returns the "min" or "max" of an int column.
func (s *streamedProgram) extreme(column, which string) int {
	all, err := s.statistics()
	if err != nil {
		values.Fail("%v", err)
	}
	if all[column] == nil {
		cannotStream("a size is inferred from " + column + ", which has several elements in a row")
	}
	x := all[column].Min
	if which == "max" {
		x = all[column].Max
	}
	if s.levels[column] != nil {
		return int(x.Value()) + 1
	}
	return int(x.Value())
}

// dryRun reports the program's errors, and adds its notes. It returns the line of each observed site.
func (s *streamedProgram) dryRun() (places map[string]string, problem error) {
	in := []tensor.Param{{Name: "any", DType: tensor.F64}}
	for _, c := range s.bound.Columns {
		in = append(in, c.Param())
	}
	places = map[string]string{}
	_, err := tensor.Trace("stan", tensor.F64, in, func(args []tensor.Value) []tensor.Value {
		m := s.newInterpreter(&values.State{Float: tensor.F64})
		problem = s.execute(m, args[1:], &placeRecorder{dryRunHandler{any: args[0]}, m, places})
		s.notes = slices.Concat(s.Notes(), s.notes, truncateLines(m.printed))
		return args
	})
	return places, cmp.Or(problem, err)
}

// placeRecorder is a dryRunHandler that records the lines of observed sites.
type placeRecorder struct {
	dryRunHandler
	m      *interpreter
	places map[string]string
}

func (r *placeRecorder) observe(name string, d dist.Distribution, y tensor.Value) {
	r.places[name] = fmt.Sprint("line ", r.m.pos.Line)
	r.dryRunHandler.observe(name, d, y)
}

// run is the model function.
func (s *streamedProgram) run(c *model.Context, in model.Inputs) {
	var columns []tensor.Value
	for _, f := range s.bound.Fields {
		if f.Kind == dataset.Groups {
			columns = append(columns, in.Groups(f.Name).Value)
		} else {
			columns = append(columns, in.Numbers(f.Name))
		}
	}
	m := s.newInterpreter(&values.State{Float: tensor.FloatType(columns[0])})
	if err := s.execute(m, columns, &modelHandler{c: c}); err != nil {
		panic(&tensor.Error{Msg: s.source.WithLine(err).Error()})
	}
}

// execute runs all blocks, on columns with any number of rows.
func (s *streamedProgram) execute(m *interpreter, columns []tensor.Value, h handler) error {
	return m.catch(func() {
		s.declareColumns(m, columns)
		s.transform(m)
		m.logDensity(s.boundProgram, h)
		m.emitSites(s.boundProgram, h)
		m.generate(s.withoutRowQuantities(m), h)
	})
}

func (s *streamedProgram) declareColumns(m *interpreter, columns []tensor.Value) {
	m.table, m.rows, m.columns = s, columns[0].Dim(0), map[tensor.Value]string{}
	m.state.Trace = tensor.In(columns[0], 0.0).Add(0.0)
	for _, name := range s.rowCount {
		m.declare(name, values.Int(m.rows), false)
	}
	for i, c := range s.bound.Columns {
		x, like := columns[i].Convert(m.state.Float), s.known[c.Name]
		if s.levels[c.Name] != nil {
			x = x.Add(1.0)
		}
		shape := prepend(m.rows, like.Shape[1:])
		x = x.Reshape(shape...)
		m.columns[x] = c.Name
		m.declare(c.Name, &values.Value{Type: like.Type, Shape: shape, Traced: x}, false)
	}
	for _, d := range declarations(s.tree.Data) {
		m.validate(d)
	}
}

// transform runs the transformed data block. Statements that don't involve the rows run as they do in memory.
func (s *streamedProgram) transform(m *interpreter) {
	if s.tree.TransformedData == nil {
		return
	}
	m.keys = func() (rng.Key, bool) {
		cannotStream("it draws random numbers for the rows")
		return rng.Key{}, false
	}
	trace := m.state.Trace
	for _, statement := range s.tree.TransformedData.Statements {
		if !m.mentionsAny(statement, func(v *values.Value) bool { return !v.Known() || m.isRowCount(v) }) {
			m.state.Trace = tensor.Value{}
		}
		m.run([]syntax.Statement{statement}, nil)
		m.state.Trace = trace
	}
	for _, d := range declarations(s.tree.TransformedData) {
		m.validate(d)
	}
}

// HasGeneratedQuantities reports whether the program has that block, of which streaming may drop a part.
func (p *Program) HasGeneratedQuantities() bool { return p.tree.GeneratedQuantities != nil }

// withoutRowQuantities returns the program without the generated quantities that are random or involve the rows.
func (s *streamedProgram) withoutRowQuantities(m *interpreter) *boundProgram {
	if s.tree.GeneratedQuantities == nil {
		return s.boundProgram
	}
	block := *s.tree.GeneratedQuantities
	dropped := maps.Clone(s.random)
	drop := func(x syntax.Statement) bool {
		names := assignedNames(x)
		involved := statementDependsOn(x, dropped) || m.mentionsAny(x, m.hasRows)
		if d, ok := x.(*syntax.Declaration); ok {
			names = []string{d.Name}
			involved = involved || dropped[d.Name] || m.mentionsAny(&syntax.Declaration{Type: d.Type}, m.isRowCount)
		}
		for _, name := range names {
			dropped[rootName(name)] = dropped[rootName(name)] || involved
		}
		return involved
	}
	for before := -1; before != len(block.Statements); {
		before = len(block.Statements)
		block.Statements = slices.DeleteFunc(slices.Clone(block.Statements), drop)
	}
	var names []string
	for _, d := range topLevel(s.tree.GeneratedQuantities) {
		if dropped[d.Name] && !s.random[d.Name] {
			names = append(names, d.Name)
		}
	}
	if names != nil {
		m.printed = append(m.printed, "generated quantities that involve the streamed rows are not stored: "+strings.Join(names, ", "))
	}
	bound, program, tree := *s.boundProgram, *s.Program, *s.tree
	bound.Program, program.tree, tree.GeneratedQuantities = &program, &tree, &block
	return &bound
}
