package meter

// This file attributes the instructions of a log density to its source.

import "github.com/drey-sampler/drey/pkg/tensor"

// Attribution is a log density whose instructions belong to labelled places: lines, sites or profile blocks.
type Attribution struct {
	Density *tensor.Func // (position, columns of the model, if it takes any) → f[]
	Labels  []string     // in the order of the source
	// Shares returns the fraction of an instruction of Density's body that belongs to each place.
	Shares func(*tensor.Node) Shares
	// Origins returns the places that a While or a Call, at any depth, may stem from.
	Origins func(*tensor.Node) []string
}

// Shares holds positive fractions by label. Nested places make them add up to more than 1.
type Shares map[string]float64

// Walk calls visit for an instruction and, if that returns true, for those in its regions.
func Walk(n *tensor.Node, visit func(*tensor.Node) bool) {
	if !visit(n) {
		return
	}
	for _, r := range n.Regions {
		for _, inner := range r.Nodes {
			Walk(inner, visit)
		}
	}
}
