// Package gp provides Gaussian process priors with the covariance function given by a Kernel. Marginal marginalises the
// function under a normal likelihood, Latent samples its values for other likelihoods, and HilbertSpace approximates it
// with a few basis functions for large data sets.
package gp
