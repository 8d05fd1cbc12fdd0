// Package marginal integrates the local parameters out of a posterior, and finds the modes of what remains.
//
// The parameters are split into a few global ones, θ (coefficients, scales, correlations), and many local ones, x (group
// effects, a spatial field, a latent series). Given θ, x is approximated by a normal distribution with a sparse precision
// matrix, whose evidence lower bound estimates the marginal density of θ (compare Rue, Martino & Chopin 2009).
// Package audit searches that density for modes, and package regression fits a transport map to it.
//
// All results have the same bits on every machine, and for any number of threads.
package marginal
