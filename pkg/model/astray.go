package model

import (
	"errors"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// offOrigin is where astray runs a model: variables without bounds are negative there, and all others are inside theirs.
const offOrigin = -1.0

// astray notes a variable that can bring a parameter out of its domain, as Normal(0, 1) can the rate of a Poisson: the density is NaN or minus
// infinity there, which chains only tell as divergences. lay has seen to those that are out of it at the origin.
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
