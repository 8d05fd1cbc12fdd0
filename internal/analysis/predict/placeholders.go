package predict

import (
	"slices"

	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Random values that identify a column among the observations of a model. No prediction depends on them.

// placeholderCount is so large that two random binary columns differ.
const placeholderCount = 61

// placeholderRows returns random rows for the columns that have no elements.
func placeholderRows(columns []model.Column) []model.Column {
	random := rng.NewStream(0, 0, 0, rng.PurposePredictive, 0)
	out := slices.Clone(columns)
	for i := range out {
		if !totals.IsStreamed(out[i]) {
			continue
		}
		out[i].Shape = slices.Concat([]int{placeholderCount}, out[i].Shape[1:])
		c := out[i]
		values := make([]float64, tensor.NumElements(c.Shape))
		for k := 0; k < len(values) && len(c.Groups) != 1; k++ {
			values[k] = float64(random.Intn(2))
		}
		out[i].Bytes = dataset.ColumnOf(c.Name, tensor.ArrayOf(c.DType, c.Shape, values)).Bytes
	}
	return out
}

// withPlaceholderOutcomes returns the model with random values in the optional columns that its data lack, and their
// names. It returns m if that has a log density without them.
func withPlaceholderOutcomes(m *model.Model) (*model.Model, []string) {
	data := model.Data{}
	for _, c := range m.Columns {
		data[c.Name] = c
	}
	for name, n := range m.Statics {
		data[name] = n
	}
	fields := slices.DeleteFunc(m.Fields(), func(f dataset.Field) bool { return data[f.Name] != nil || f.Kind == dataset.Count })
	if len(fields) == 0 {
		return m, nil
	}
	if _, err := model.Compile(m, model.Options{}); err == nil {
		return m, nil
	}
	prior, err := model.CompilePrior(m)
	if err != nil {
		return m, nil
	}
	site := slices.IndexFunc(prior.Manifest.Sites, func(s model.SiteInfo) bool { return s.Kind == model.Observed && len(s.Shape) > 0 })
	if site < 0 {
		return m, nil
	}
	random := rng.NewStream(0, 0, 0, rng.PurposePredictive, 0)
	var names []string
	for _, f := range fields {
		data[f.Name] = placeholder(f, prior.Manifest.Sites[site].Shape, random)
		names = append(names, f.Name)
	}
	for _, c := range m.Columns {
		if c.Transform != nil {
			data[c.Name] = original(c)
		}
	}
	filled, err := m.WithRows(data, false)
	if err != nil {
		return m, nil
	}
	return filled, names
}

// original undoes the transform of a column, which WithRows applies again.
func original(c model.Column) dataset.Array {
	a := dataset.Array{Shape: c.Shape}
	for i, x := range c.Values().F64 {
		if c.Transform.Date {
			a.Text = append(a.Text, c.Transform.Original(i, x))
		} else {
			a.F64 = append(a.F64, c.Transform.Back(i, x))
		}
	}
	return a
}

// placeholder returns random levels of a field, or else positive integers, which every transform accepts.
func placeholder(f dataset.Field, shape []int, random *rng.Stream) dataset.Array {
	a := dataset.Array{Shape: shape}
	for range tensor.NumElements(shape) {
		if f.Levels != nil {
			a.Text = append(a.Text, f.Levels[random.Intn(len(f.Levels))])
		} else {
			a.I64 = append(a.I64, int64(1+random.Intn(1<<20)))
		}
	}
	return a
}
