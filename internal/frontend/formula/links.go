package formula

import (
	"math"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The links that each kind of family allows, with brms's names. The first is the default.
const (
	realLinks        = "identity log inverse softplus squareplus"
	positiveLinks    = "log identity inverse sqrt softplus squareplus"
	ordinalLinks     = "logit probit probit_approx cloglog cauchit softit"
	probabilityLinks = ordinalLinks + " identity log"
)

// inverseLink returns the mean that corresponds to the linear predictor eta.
func inverseLink(link string, eta expr) expr {
	switch link {
	case "identity":
		return eta
	case "log":
		return method(eta, "Exp")
	case "inverse":
		return method(eta, "Reciprocal")
	case "sqrt":
		return method(eta, "Square")
	case "softplus":
		return method(eta, "Softplus")
	case "squareplus":
		return call("regress.Squareplus", eta)
	case "inverse_squared", "1/mu^2":
		return method(eta, "Rsqrt")
	case "tan_half":
		return method(eta, "Atan2", 1).then("Mul", 2)
	}
	panic("formula: unknown link " + link)
}

// logOdds is inverseLink for a probability, which it returns on the logit scale to keep the tails accurate.
func logOdds(link string, eta expr) expr {
	switch link {
	case "logit":
		return eta
	case "probit", "probit_approx", "cloglog", "cauchit":
		return call("regress."+camel(link), eta)
	case "softit":
		return method(eta, "Softplus").then("Log")
	case "identity", "log":
		return call("regress.Logit", inverseLink(link, eta))
	}
	panic("formula: unknown link " + link)
}

// linkFunction maps a family's mean to the scale of the linear predictor. Autoscaling applies it to the response.
type linkFunction struct {
	apply func(mean tensor.Value) tensor.Value // nil for the identity
	// unitless is set if a step of 1 has a meaning, such as a factor of e, whatever the units of the response. Priors
	// then have a scale of at least 1.
	unitless bool
	// hasPole is set if the link has a pole, near which effects are as large as the linear predictor itself.
	hasPole bool
}

func linkFunctionOf(name string) linkFunction {
	type value = tensor.Value
	odds := func(p value) value { return p.Div(p.Neg().Add(1)) }
	softplusInverse := func(y value) value { return y.Add(y.Neg().Expm1().Neg().Log()) }
	probit := linkFunction{apply: func(p value) value { return dist.Normal(0.0, 1.0).ICDF(p) }, unitless: true}
	inverseSquared := linkFunction{apply: func(y value) value { return y.Square().Reciprocal() }, hasPole: true}
	return map[string]linkFunction{
		"log":        {apply: value.Log, unitless: true},
		"sqrt":       {apply: value.Sqrt},
		"inverse":    {apply: value.Reciprocal, hasPole: true},
		"softplus":   {apply: softplusInverse, unitless: true},
		"squareplus": {apply: func(y value) value { return y.Sub(y.Reciprocal()) }, unitless: true, hasPole: true},
		"logit":      {apply: func(p value) value { return odds(p).Log() }, unitless: true},
		"cloglog":    {apply: func(p value) value { return p.Neg().Log1p().Neg().Log() }, unitless: true},
		"cauchit":    {apply: func(p value) value { return p.Sub(0.5).Mul(math.Pi).Tan() }, unitless: true, hasPole: true},
		"softit":     {apply: func(p value) value { return softplusInverse(odds(p)) }, unitless: true, hasPole: true},
		"tan_half":   {apply: func(y value) value { return y.Div(2).Tan() }, unitless: true, hasPole: true},
		"probit":     probit, "probit_approx": probit, "inverse_squared": inverseSquared, "1/mu^2": inverseSquared,
	}[name]
}
