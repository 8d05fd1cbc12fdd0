// Package structure finds the sparsity of the Hessian of a traced log density, and divides the parameters into a few
// global ones (coefficients, scales, correlations) and many local ones (random effects, latent states).
//
// It propagates index domains through the program and collects the nonlinear interactions between them (Griewank and
// Walther, Evaluating Derivatives, 2nd edition, 2008, chapter 7), with the data known: index computations are
// evaluated, and nothing else is. The pattern is a superset of the true one at every position.
//
// An element of an array depends on a few sets of parameters, one in each of the array's layers. Elementwise operations
// share their operands' layers, so a likelihood of a million rows costs one index array for each gather. Reductions
// create sets that refer to other sets. Sets are expanded only at the end, when the global parameters are known, and
// only if they take part in an interaction.
package structure
