package predict

import (
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/model"
)

// Design has the weights and censoring of a site's observations, in the model's units. Fields that do not apply are
// nil.
type Design struct {
	Weights      []float64
	Lower, Upper []float64 // bounds of censored values; equal for exact ones
	Entry        []float64 // the delayed entry (left truncation) of censored values
}

// DesignOf returns the weights and the censoring of an observed site.
func DesignOf(m *model.Model, site string) (d Design, err error) {
	f, err := m.Design()
	if f == nil {
		return d, err
	}
	out, err := compiled.EvaluateOnData(engines.Host(), f, m.Columns)
	for i, values := range out {
		switch f.Out[i].Name {
		case "weight:" + site:
			d.Weights = values.Float64s()
		case "lower:" + site:
			d.Lower = values.Float64s()
		case "entry:" + site:
			d.Entry = values.Float64s()
		case "upper:" + site:
			d.Upper = values.Float64s()
		}
	}
	return d, err
}
