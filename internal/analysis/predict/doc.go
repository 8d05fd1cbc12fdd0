// Package predict simulates from the posterior and prior predictive distributions, and tabulates predictions by row.
//
// A posterior predictive draw is one run of the model's predictive program with the latent sites fixed at a posterior
// draw (Gelman et al., Bayesian Data Analysis, 3rd edition, section 6.3), so there is one for each draw of the run. For
// new data the model is traced again with the new rows; latent values of unseen groups can be drawn from their priors.
// Random numbers are keyed by the run's seed, the chain and the transition. The draws are therefore reproducible, and
// extending a run extends its predictions.
//
// Draw is the entry point for a fitted run, and Predictions.Table summarises its result.
package predict
