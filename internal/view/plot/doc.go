// Package plot draws the standard plots of Bayesian analysis from plain numbers.
//
// They are trace plots, rank plots (Vehtari et al. 2021), energy plots (Betancourt 2016), pair plots with divergences,
// kernel density estimates, interval plots, regression curves, forecasts and posterior predictive checks, mostly as
// ArviZ and bayesplot draw them. Each function returns a canvas.Figure, which renders as SVG, PNG or terminal text.
// Package runplot gets the numbers from a run.
package plot
