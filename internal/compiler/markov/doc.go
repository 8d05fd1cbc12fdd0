// Package markov marginalizes the discrete states of a hidden Markov model (HMM) with the forward algorithm, and
// recovers state paths.
//
// This package is part of drey's implementation, and not meant for users.
//
// The derivatives of the marginal likelihood come from the forward-backward algorithm, which gives the posterior
// probability of each state and each transition (Rabiner 1989, "A tutorial on hidden Markov models and selected
// applications in speech recognition").
//
// The recursions multiply probabilities and rescale them at each step, because working in log space takes ten times as
// long. This is accurate as long as no transition is nearly impossible: a state whose probability underflows is then
// replenished from the others. Otherwise the recursions fall back to log space.
package markov
