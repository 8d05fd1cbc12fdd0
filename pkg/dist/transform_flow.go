package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// InverseAutoregressiveTransform is the inverse autoregressive flow x = loc(u) + exp(logScale(u))·u (Kingma et al.
// 2016, arXiv 1606.04934). Entry i of loc and logScale must depend only on earlier entries of u, as a masked network
// ensures.
func InverseAutoregressiveTransform(network func(u tensor.Value) (loc, logScale tensor.Value)) Bijector {
	return inverseAutoregressive{network: network}
}

type inverseAutoregressive struct {
	vectors
	network func(u tensor.Value) (loc, logScale tensor.Value)
}

func (inverseAutoregressive) Image(Constraint) Constraint { return RealVector }

func (t inverseAutoregressive) Forward(u tensor.Value) tensor.Value {
	loc, logScale := t.network(u)
	return u.Mul(logScale.Exp()).Add(loc)
}

// Inverse uses fixed-point iteration, which makes one more entry exact per round.
func (t inverseAutoregressive) Inverse(x tensor.Value) tensor.Value {
	u, _ := tensor.Scan(tensor.ZerosLike(x), tensor.Iota(tensor.I32, 0, x.Dim(-1)), func(u, _ tensor.Value) (tensor.Value, struct{}) {
		loc, logScale := t.network(u)
		return x.Sub(loc).Mul(logScale.Neg().Exp()), struct{}{}
	})
	return u
}

func (t inverseAutoregressive) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	_, logScale := t.network(u)
	return logScale.Sum(-1)
}

// BlockNeuralAutoregressiveTransform is x = network(u), for a network that also returns the log |det| of its Jacobian
// (De Cao, Titov & Aziz 2019, arXiv 1904.04676). It has no closed-form inverse, so it can transform draws but cannot
// evaluate the density of given values.
func BlockNeuralAutoregressiveTransform(network func(u tensor.Value) (x, logDet tensor.Value)) Bijector {
	return blockAutoregressive{network: network}
}

type blockAutoregressive struct {
	vectors
	network func(u tensor.Value) (x, logDet tensor.Value)
}

func (blockAutoregressive) Image(Constraint) Constraint { return RealVector }
func (t blockAutoregressive) Forward(u tensor.Value) tensor.Value {
	x, _ := t.network(u)
	return x
}
func (t blockAutoregressive) Inverse(tensor.Value) tensor.Value {
	tensor.Fail("BlockNeuralAutoregressiveTransform", "has no inverse: it can make draws, not the density of given values")
	return tensor.Value{}
}
func (t blockAutoregressive) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	_, logDet := t.network(u)
	if !slices.Equal(logDet.Shape(), u.Shape()[:u.Rank()-1]) {
		tensor.Fail("BlockNeuralAutoregressiveTransform", "the network's log |det| is %s for %s, want one for each vector", logDet, u)
	}
	return logDet
}
