// Package regression fits a transport map that makes a structured posterior nearly standard normal.
//
// The parameters are split into a few global ones, θ (coefficients, scales, correlations), and many local ones, x (group
// effects, a spatial field, a latent series). Given θ, x is nearly normal with a sparse precision L(θ)·L(θ)ᵀ, so the map is
//
//	θ = G(u),   x = m(θ) + L(θ)⁻ᵀz.
//
// G, m and L are smooth functions fitted to Laplace approximations at a few dozen values of θ. Whatever they are, the map
// is a bijection with a known Jacobian, so a poor fit costs speed and never changes the posterior. Pilot chains then
// check the map, in the tails too. docs/adr/0062-laplace-transport.md has the reasons and the measurements.
//
// Many poorly determined scales are too much for that fit. If they belong to independent effects, as in MRP, spectral.go
// gives the map of x in nearly closed form.
//
// Sources: Osmundsen, Kleppe & Liesenfeld (2021), "Importance sampling-based transport map Hamiltonian Monte Carlo for
// Bayesian hierarchical models"; Rue, Martino & Chopin (2009), "Approximate Bayesian inference for latent Gaussian models
// by using integrated nested Laplace approximations".
//
// The fit depends only on the model, its data and the seed, and has the same bits on every machine.
package regression
