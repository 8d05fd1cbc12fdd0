// Package enumerate marginalizes discrete latent variables by parallel enumeration and variable elimination, as NumPyro
// and Pyro do.
//
// This package is part of drey's implementation, and not meant for users.
//
// The input program computes the factors of a density for one value of each variable. Its enumerated form evaluates
// every operation that depends on the variables for all combinations of their values. Such a Value gets one leading
// enumeration axis per variable that it depends on, and has length 1 along those of its own axes on which it is
// constant. The program itself need not know about these axes.
//
// A variable with several elements (a plate) also gets a single axis: all its elements take the same value at once.
// This is valid as long as each element of a factor depends on only one element of the variable. The pass tracks which
// one through reshapes, slices and indexing, and fails if two elements interact.
//
// Variables are then eliminated one at a time, following Obermeyer et al. (2019), "Tensor variable elimination for
// plated factor graphs": the log factors that depend on a variable are summed for each of its elements, and log-sum-exp
// is taken over its values. A variable can be eliminated only if it has at least as many elements as each variable that
// it shares a factor with. Package markov marginalizes along a series.
package enumerate
