package formula

// Building a model from the survey of a table. A large table in memory is surveyed like a streamed one, so both give
// the same model.

import (
	"maps"
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// surveyedLine ends the stored formula of a run whose model was built from a survey. A stored run without it scaled its
// priors to all rows, and keeps doing so.
const surveyedLine = "surveyed rows"

// NewOfParts is New for a table that is read in parts. The model's columns have no elements.
func (f *Formula) NewOfParts(p model.Precision, name string, parts model.Parts) (*model.Model, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	b, err := f.buildSurveyed(parts, nil, p)
	if err != nil {
		return nil, err
	}
	for i, c := range b.streamed.Columns {
		b.streamed.Columns[i].Reach = len(c.Groups)
	}
	return f.modelOf(b, p, name)
}

// buildSurveyed compiles the formula for a table. data is the same table if it is in memory, and otherwise nil.
func (f *Formula) buildSurveyed(parts model.Parts, data model.Data, p model.Precision) (_ *builder, err error) {
	defer f.recovered(&err)
	survey := dataset.NewSurvey(parts)
	head := must(survey.Head())
	if data == nil {
		data = head
	}
	b := f.compile(data, func(all columnUses) *modelFrame {
		return surveyModelFrame(all, survey, head, storedFloat(p), f.sampleRows)
	})
	b.flush()
	b.streamed = b.bindTable(p.Float())
	b.table.survey = nil // the model outlives the table's own columns
	return b, nil
}

// buildInMemory compiles the formula from a survey if the table is large and its terms allow it.
func (f *Formula) buildInMemory(data model.Data, p model.Precision) (*builder, error) {
	rows := 0
	for _, x := range data {
		rows = max(rows, lengthOf(x))
	}
	if rows > f.sampleRows && (f.surveyed || !f.stored) {
		// After an error, all rows either serve the term that needs them, or name the first row that is wrong.
		b, err := f.buildSurveyed(wholeTable{data: WithVectors(data).Plain(), rows: rows}, WithVectors(data), p)
		if err == nil && b.streamed.Load(p.Float()) == nil {
			return b, nil
		}
	}
	return f.build(data, storedFloat(p))
}

// storedFloat returns the type in which a run stores its data, from which it must rebuild the same model.
func storedFloat(p model.Precision) tensor.DType {
	if p == model.F64 {
		return tensor.F64
	}
	return tensor.F32
}

// lengthOf returns the number of rows of a value of model.Data, or 0 if it has none.
func lengthOf(x any) int {
	var shape []int
	switch x := x.(type) {
	case dataset.Array:
		shape = x.Shape
	case *dataset.MissingError:
		shape = x.Known.Shape
	case dataset.Column:
		shape = x.Shape
	case *tensor.Array:
		shape = x.Shape
	}
	if v := reflect.ValueOf(x); v.Kind() == reflect.Slice {
		return v.Len()
	} else if len(shape) > 0 {
		return shape[0]
	}
	return 0
}

// OnePart returns a table in memory as Parts.
func OnePart(data model.Data, rows int) model.Parts {
	return wholeTable{data: data.Plain(), rows: rows}
}

// wholeTable is a table in memory, as a single part.
type wholeTable struct {
	data model.Data
	rows int
}

func (t wholeTable) Rows() []int { return []int{t.rows} }

func (t wholeTable) Part(_ int, names []string) (model.Data, error) {
	out := maps.Clone(t.data)
	maps.DeleteFunc(out, func(name string, _ any) bool { return names != nil && !slices.Contains(names, name) })
	return out, nil
}

// Uses reports whether the formula may need a column of the data.
func (f *Formula) Uses(column string) bool {
	column = NormalisedName(column)
	var mayUse func(n *node) bool
	mayUse = func(n *node) bool {
		return n.op == "dot" || (n.op != "call" && NormalisedName(n.name) == column) || slices.ContainsFunc(n.args, mayUse)
	}
	return slices.ContainsFunc(f.statements, func(s statement) bool { return mayUse(s.left) || mayUse(s.right) })
}
