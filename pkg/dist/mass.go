package dist

import "github.com/drey-sampler/drey/pkg/tensor"

// Mixed is a continuous Distribution that also has point masses, such as a hurdle at 0.
type Mixed interface {
	// IsMass reports elementwise whether x is one of the points.
	IsMass(x tensor.Value) tensor.Value
}

// IsMass reports whether d.LogProb(x) is the log of a probability, as for a count, a point mass or a censored value.
// Otherwise it is the log of a density, which depends on the units of x. The result broadcasts with d.LogProb(x).
func IsMass(d Distribution, x tensor.Value) tensor.Value {
	if d.Support().Discrete() {
		return tensor.Lift(true)
	}
	switch w := d.(type) {
	case Mixed:
		return w.IsMass(x)
	case HurdleDist:
		return number(x).Eq(0.0)
	case MarkedDist:
		return w.Censored.Or(IsMass(w.Base, x))
	case IntervalCensoredDist:
		return x.Take(0, -1).Ne(x.Take(1, -1)).Or(IsMass(w.Base, x.Take(0, -1)))
	case CensoredDist:
		mass := IsMass(w.Base, x)
		for _, bound := range []tensor.Value{w.Low, w.High} {
			if bound.IsValid() {
				mass = mass.Or(number(x).Eq(bound))
			}
		}
		return mass
	case TruncatedDist:
		return IsMass(w.Base, x)
	case ExpandedDist:
		return IsMass(w.Base, x)
	case MaskedDist:
		return IsMass(w.Base, x)
	}
	return tensor.Lift(false)
}

// IsMass reports whether x is a point mass of any component.
func (d MixtureGeneralDist) IsMass(x tensor.Value) tensor.Value {
	mass := tensor.Lift(false)
	for _, c := range d.Components {
		mass = mass.Or(IsMass(c, x))
	}
	return mass
}
