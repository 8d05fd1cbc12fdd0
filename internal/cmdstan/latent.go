package cmdstan

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// latent is the file of the argument diagnostic_file: positions, momenta and gradients of the potential. Chains keep no momenta, so these are NaN.
type latent struct {
	*sheet
	density *density
	order   []int
}

// latent returns that of a chain, nil if none is wanted.
func (r *run) latent(c chain) (*latent, error) {
	if r.args.at("output.diagnostic_file").value == "" {
		return nil, nil
	}
	tracing.Lock()
	d, err := r.density(true)
	tracing.Unlock()
	if err != nil {
		return nil, err
	}
	s, err := r.createAt(c, "output.diagnostic_file")
	if err != nil {
		d.close()
		return nil, err
	}
	s.header(slices.Concat(samplerColumns, r.freeNames(""), r.freeNames("p_"), r.freeNames("g_")), r.direct, noBlock)
	return &latent{s, d, r.direct.Order()}, nil
}

func (l *latent) add(stats, position []float64) error {
	_, gradient, err := l.density.at(position)
	for i := range gradient {
		gradient[i] = -gradient[i]
	}
	if err == nil {
		l.row(slices.Concat(stats, picked(position, l.order), slices.Repeat([]float64{math.NaN()}, len(position)), picked(gradient, l.order)), nil)
	}
	return err
}

func (l *latent) close(err error) error {
	l.density.close()
	return l.sheet.close(err)
}

// freeNames returns the names of the unconstrained numbers, in Stan's order.
func (r *run) freeNames(prefix string) (names []string) {
	for _, v := range r.direct.Of(stan.Parameters) {
		own := make([]string, tensor.NumElements(v.Free))
		for _, at := range stan.ByColumns(v.Free) {
			own[at.Place] = prefix + v.Name + at.Indices
		}
		names = append(names, own...)
	}
	return picked(names, r.direct.Order())
}
