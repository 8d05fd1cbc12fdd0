// Package toymixture is a causal chain whose middle variable is discrete, unobserved and marginalised out.
package toymixture

import (
	_ "embed"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Patients records whether each patient smokes and coughs.
type Patients struct {
	Smokes tensor.Value `drey:"smokes,index=2"`
	Coughs tensor.Value `drey:"coughs,optional"`
}

// ToyMixture lets smoking affect the probability of illness, and illness that of coughing. Illness is unobserved, so
// the priors supply what the data cannot identify: few healthy people cough, and most ill people do.
func ToyMixture(c *model.Context, d Patients) {
	smokers := c.Sample("smokers", dist.Beta(1, 1))
	ill := c.Plate("smokes", 2).Sample("ill_if", dist.Beta([]float64{1, 2}, []float64{9, 2}))
	cough := c.Plate("ill", 2).Sample("cough_if", dist.Beta([]float64{2, 16}, []float64{18, 4}))
	patient := c.Plate("patient", d.Smokes.Dim(0))
	patient.Observe("smokes_seen", dist.Bernoulli(smokers), d.Smokes)
	is := patient.Sample("is_ill", dist.Bernoulli(ill.At(d.Smokes)))
	patient.Observe("coughs", dist.Bernoulli(cough.At(is)), d.Coughs)
}

//go:embed patients.json
var patients []byte

// Data returns 200 patients simulated by ../testdata/reference.py.
func Data() (drey.Data, error) { return drey.ParseData("patients.json", patients) }
