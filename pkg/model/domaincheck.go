package model

// This file warns of latent variables that can take a distribution's parameter out of its domain.

import (
	"errors"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// offOrigin is the unconstrained coordinate at which astray evaluates a model: unbounded variables are negative there.
const offOrigin = -1.0

// astray warns of a variable that can take a parameter out of its domain, such as a Normal(0, 1) used as a Poisson
// rate. The log density is NaN or minus infinity there, which samplers report only as divergences. lay has already
// rejected parameters that are invalid at the origin.
func (k *compiler) astray() {
	found := layout{slots: map[string]slot{}, replaced: map[string]bool{}}
	_, err := k.m.trace("astray", keyParams(), nil, func(p Program, key, _ []tensor.Value) []result {
		record(p.With(handle(allRows{}), handle(laying{layout: &found, anchor: key[0], float: k.m.Float, at: offOrigin})), false)
		return nil
	})
	if e := new(tensor.Error); errors.As(err, &e) && e.OfSite != "" {
		k.notes = append(k.notes, "chains can leave the density's domain: "+e.Error())
	}
}
