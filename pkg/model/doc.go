// Package model is the modelling language. It has NumPyro's primitives (sample, param, plate, deterministic, factor),
// effect handlers and reparametrisations, and compiles a model into its log density and predictive programs.
//
// A model is a Go function of a *Context that declares random variables, plates of conditionally independent variables,
// and observations. Each named declaration is a site. The function is traced once for each program of the model's
// Bundle, and computes nothing itself:
//
//	func EightSchools(c *model.Context, d Schools) {
//		mu := c.Sample("mu", dist.Normal(0, 5))
//		tau := c.Sample("tau", dist.HalfCauchy(5))
//		school := c.Plate("school", d.Sigma.Dim(0))
//		theta := school.Sample("theta", dist.Normal(mu, tau))
//		school.Observe("obs", dist.Normal(theta, d.Sigma), d.Y)
//	}
//
// Data are passed as a struct with tags; see New and Bind. Handlers change the behaviour of a model's sites, as in
// With(m, Condition(…)). A model must be a pure function of its arguments: it runs several times and must declare the
// same sites each time. Misuse panics with a *tensor.Error that names the site and its source location, and Compile
// returns that error.
package model
