// Package predict makes predictive draws: of what a model observes, a draw for each draw of a run, or of all its sites from the prior.
package predict
