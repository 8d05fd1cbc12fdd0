package regress

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A compositional response is factorised into conditionals: each column is observed given the total that the earlier
// ones leave. Every column is then a site of its own, also in predictions. odds holds the log expected sizes, up to a
// constant, of the column itself and then of the later ones.

// ConditionalMultinomial returns the distribution of one count of a multinomial vector, given the trials left.
func ConditionalMultinomial(left tensor.Value, odds ...tensor.Value) dist.Distribution {
	return dist.BinomialLogits(left, odds[0].Sub(logSum(odds[1:])))
}

// ConditionalDirichlet returns the distribution of one element of a Dirichlet vector, given the proportion left. Here
// odds holds log concentrations.
func ConditionalDirichlet(left tensor.Value, odds ...tensor.Value) dist.Distribution {
	return dist.Transformed(dist.Beta(odds[0].Exp(), logSum(odds[1:]).Exp()), dist.AffineTransform(0.0, left))
}

// ConditionalDirichletMultinomial returns the distribution of one count of a Dirichlet-multinomial vector, given the
// trials left. odds holds log concentrations.
func ConditionalDirichletMultinomial(left tensor.Value, odds ...tensor.Value) dist.Distribution {
	return dist.BetaBinomial(odds[0].Exp(), logSum(odds[1:]).Exp(), left)
}

// Concentration returns the constant that, added to all odds, gives log concentrations whose exponentials sum to
// precision.
func Concentration(precision tensor.Value, odds ...tensor.Value) tensor.Value {
	return precision.Log().Sub(logSum(odds))
}

func logSum(logs []tensor.Value) tensor.Value {
	sum := logs[0]
	for _, x := range logs[1:] {
		sum = sum.LogAddExp(x)
	}
	return sum
}

// rest is a point mass whose log density is always 0: the earlier columns determine the value.
type rest struct{ dist.DeltaDist }

// Remainder returns the distribution of the last column of a compositional response.
func Remainder(left tensor.Value) dist.Distribution { return rest{dist.Delta(left)} }

func (rest) Support() dist.Constraint { return dist.Real }

func (d rest) ExpandTo(batch []int) dist.Distribution { return Remainder(d.V.BroadcastTo(batch...)) }

func (d rest) LogProb(x tensor.Value) tensor.Value {
	return tensor.In(x, tensor.Full(0.0, univariateOf(x, d.V).batch...))
}
