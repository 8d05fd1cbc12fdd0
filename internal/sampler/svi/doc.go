// Package svi approximates a posterior by optimisation: stochastic variational inference (SVI), maximum a posteriori
// estimation, the Laplace approximation and Pathfinder. All of it is traced code, compiled together with the log
// density.
//
// This package is part of drey's implementation, and not meant for users.
//
// A fit runs as a kernel, [Fit]. Its warmup is the optimisation, carried out by a [Method], and its draws come from the
// fitted approximation, optionally with importance resampling. [Config] selects a method and resolves its defaults.
//
// # Methods
//
// [Ascent] maximises the evidence lower bound (ELBO) with reparameterised stochastic gradients, as in ADVI (Kucukelbir
// et al. 2017) and NumPyro's SVI. [Mode] finds the posterior mode by L-BFGS, and [Laplace] adds the Hessian there.
// [Pathfinder] follows Zhang et al. (2022). [Pilot] fits a normalising flow to MCMC draws and gradients by minimising
// the Fisher divergence.
//
// # Guides
//
// A [Guide] (NumPyro's term) is a variational family on unconstrained space, written as a transformation of standard
// normal noise. The families are mean-field ([Normal]), full-rank ([Multivariate]) and [LowRank] normals, the
// normalising flows [IAF] and [BNAF], annealed importance sampling ([DAIS]), [Stein] mixtures, and guides that the user
// writes ([Custom]). A fitted guide that is a bijection can also reparameterise the model for a sampler: see
// [Transport].
//
// Comments give the type and shape of a traced value as f[D] (a float vector with one element per dimension) or i32[]
// (an integer scalar).
package svi
