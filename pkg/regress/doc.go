// Package regress provides the building blocks of regression models. Formulas compile to calls of this package, and
// drey init --formula prints those calls.
//
//   - Contrasts turn coefficients into the effects of a factor's levels: [Treatment], [Sum], [Helmert].
//   - Bases expand a covariate: [Poly], [BSpline], [NaturalSpline], the penalised spline [Smooth], [TensorProduct].
//   - Sample sites: [Intercept] with centred predictors, [Monotonic] effects, [MeasurementError].
//   - Inverse links return log odds, which stay accurate in the tails: [Probit], [Cloglog], [Cauchit].
//   - Families: ordinal, zero-inflated, compositional, survival, reaction-time and mixture distributions.
//
// Contrasts and bases agree with R's model.matrix. Families are parameterised as in brms (Bürkner 2017).
package regress
