package gmrf

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Effect declares a latent field with the scalar standard deviation sd, and returns its value for each row. Call it
// outside any plate.
//
// With two structures, the field is their interaction: its precision matrix is the Kronecker product of theirs. IID or
// ICAR in space with IID or a random walk in time give types I to IV of Knorr-Held (2000), and IID levels with any
// series give one series per group. An intrinsic structure sums to 0 for each element of the other axis, unless it is
// Anchored.
//
// The site of that name is deterministic and has a labelled dimension for each axis, with time last. Chains sample the
// auxiliary site NAME_base, the field in units of sd before it is centred, and for BYM2 also NAME_iid_base.
func Effect(c *model.Context, name string, sd any, structures ...Structure) tensor.Value {
	structures = arranged(name, structures)
	scale := scalar("gmrf.Effect", "sd", sd, "0 or more", func(x float64) bool { return x >= 0 })
	var names []string
	var indices []any
	for _, s := range structures {
		c.Plate(s.axis.name, s.axis.size(), model.Coords(s.axis.labels...))
		names, indices = append(names, s.axis.name), append(indices, s.axis.index)
	}
	var sum, beyond tensor.Value
	for _, t := range summands(structures) {
		u, rows := t.field.split(c.Sample(name+t.suffix+"_base", t.field, auxiliary, model.Dims(names...)))
		weight := scale
		if t.weight.IsValid() {
			weight = weight.Mul(t.weight)
		}
		if sum = plus(sum, t.field.centre(u).Mul(weight)); rows.IsValid() {
			beyond = plus(beyond, rows.Mul(weight))
		}
	}
	last := structures[len(structures)-1]
	sum = last.addTrend(sum, tensor.Iota(tensor.I32, 0, last.axis.size()))
	rows := c.Deterministic(name, sum, model.Dims(names...)).At(indices[0], indices[1:]...)
	if time := last.axis; beyond.IsValid() && time.isTime() {
		return tensor.Select(time.index.Ge(0).And(time.index.Lt(time.size())), rows, last.addTrend(beyond, time.index))
	}
	return rows
}

func auxiliary(s *model.Site) { s.Kind = model.Auxiliary }

// plus returns sum + x, or x if sum is absent.
func plus(sum, x tensor.Value) tensor.Value {
	if !sum.IsValid() {
		return x
	}
	return sum.Add(x)
}

// addTrend adds the structure's linear trend at the given steps, if it has one.
func (s Structure) addTrend(x, steps tensor.Value) tensor.Value {
	if !s.trend.IsValid() {
		return x
	}
	return x.Add(s.trend.Mul(steps.Float().Sub(float64(s.axis.size()-1) / 2).Mul(s.axis.step)))
}

// arranged validates the structures of an effect and puts a time axis last.
func arranged(name string, structures []Structure) []Structure {
	if len(structures) < 1 || len(structures) > 2 || slices.ContainsFunc(structures, func(s Structure) bool { return s.parts == nil }) {
		tensor.Fail("gmrf.Effect", "site %q: want one structure, or two for an interaction", name)
	}
	if len(structures) == 1 {
		return structures
	}
	a, b := structures[0].axis, structures[1].axis
	if a.isTime() && b.isTime() || a.graph != nil && b.graph != nil || a.name == b.name {
		tensor.Fail("gmrf.Effect", "site %q: the axes %q and %q must differ in name, and can't both be times or both be areas",
			name, a.name, b.name)
	}
	if a.isTime() {
		return []Structure{structures[1], structures[0]}
	}
	return structures
}

// summand is the product of one part of each structure.
type summand struct {
	field  field
	suffix string
	weight tensor.Value // absent for 1
}

// summands multiplies the structures out. At most one of them has several parts, and so weights.
func summands(structures []Structure) []summand {
	all := []summand{{}}
	for _, s := range structures {
		r := role{anchored: s.anchored, interaction: len(structures) > 1}
		var products []summand
		for _, t := range all {
			for _, p := range s.parts {
				f := field{append(slices.Clone(t.field.axes), s.axis), append(slices.Clone(t.field.precisions), p.precision(r))}
				product := summand{f, t.suffix + p.suffix, t.weight}
				if p.weight.IsValid() {
					product.weight = p.weight
				}
				products = append(products, product)
			}
		}
		all = products
	}
	return all
}
