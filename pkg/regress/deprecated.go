package regress

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Adjacent is the former name of [AdjacentCategory].
//
// Deprecated: use [AdjacentCategory].
func Adjacent(odds tensor.Value) dist.Distribution {
	return AdjacentCategory(odds)
}

// Categories is the former name of [MultinomialLogit].
//
// Deprecated: use [MultinomialLogit].
func Categories(odds ...tensor.Value) dist.CategoricalDist {
	return MultinomialLogit(odds...)
}

// Count is the former name of [ConditionalMultinomial].
//
// Deprecated: use [ConditionalMultinomial].
func Count(left tensor.Value, odds ...tensor.Value) dist.Distribution {
	return ConditionalMultinomial(left, odds...)
}

// Cross is the former name of [TensorProduct].
//
// Deprecated: use [TensorProduct].
func Cross(a, b tensor.Value) tensor.Value {
	return TensorProduct(a, b)
}

// DispersedCount is the former name of [ConditionalDirichletMultinomial].
//
// Deprecated: use [ConditionalDirichletMultinomial].
func DispersedCount(left tensor.Value, odds ...tensor.Value) dist.Distribution {
	return ConditionalDirichletMultinomial(left, odds...)
}

// InUnits is the former name of [SampleRescaled].
//
// Deprecated: use [SampleRescaled].
func InUnits(c *model.Context, name string, prior dist.Distribution, unit float64) tensor.Value {
	return SampleRescaled(c, name, prior, unit)
}

// Intercepts is the former name of [OrderedIntercepts].
//
// Deprecated: use [OrderedIntercepts].
func Intercepts(c *model.Context, name string, prior dist.Distribution, unit float64, centres tensor.Value, opts ...model.SiteOption) tensor.Value {
	return OrderedIntercepts(c, name, prior, unit, centres, opts...)
}

// Measured is the former name of [MeasurementError].
//
// Deprecated: use [MeasurementError].
func Measured(c *model.Context, name string, x tensor.Value, errors any, mean, sd tensor.Value) tensor.Value {
	return MeasurementError(c, name, x, errors, mean, sd)
}

// Rest is the former name of [Remainder].
//
// Deprecated: use [Remainder].
func Rest(left tensor.Value) dist.Distribution {
	return Remainder(left)
}

// Share is the former name of [ConditionalDirichlet].
//
// Deprecated: use [ConditionalDirichlet].
func Share(left tensor.Value, odds ...tensor.Value) dist.Distribution {
	return ConditionalDirichlet(left, odds...)
}

// Stopping is the former name of [StoppingRatio].
//
// Deprecated: use [StoppingRatio].
func Stopping(odds tensor.Value) dist.Distribution {
	return StoppingRatio(odds)
}
