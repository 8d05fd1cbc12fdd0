// Package loo evaluates a model's pointwise log likelihood and log prior in the draws of a run, for two purposes.
//
// Cross-validation: Source.Estimate computes PSIS-LOO and WAIC (Vehtari, Gelman & Gabry 2017), and Compare ranks models
// by them. Pareto-smoothed importance sampling (Vehtari, Simpson, Gelman, Yao & Gabry 2024) reweights the posterior to
// approximate leaving out each observation, and its Pareto k says where that fails.
//
// Prior sensitivity: Sensitivities and CheckPriors use power-scaling (Kallioinen et al. 2024), which reweights the
// draws as if the prior or the likelihood were raised to a power near 1.
//
// The estimators are in pkg/diag. This package compiles the densities, runs them over the draws in bounded memory, and
// names the results as ArviZ does.
package loo
