package plan

import "github.com/drey-sampler/drey/internal/store"

// HasSavedMap reports whether a new run was given the transport map of an earlier one. A fitted map has no source.
func (c Config) HasSavedMap() bool { return !c.Stored && c.Map.Source != "" }

// useSavedMap takes the place of chooseMap for such a run. Its step size and mass matrix are in the map's coordinates.
func (p *Plan) useSavedMap() {
	p.UsesMap = true
	p.mapping = store.PlanChoice{Topic: "map", Value: "transport map", Reason: "the map of an earlier run was given"}
}
