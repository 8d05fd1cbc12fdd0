// Package convert translates a Stan program into the source of an equivalent Go model, for people to read and develop
// further.
//
// Priors and observations become sites. A loop is vectorized over its rows if that preserves its meaning; otherwise it
// becomes a tensor.For or, failing that, a Go loop. A condition on data or parameters becomes a tensor.Select. Any
// construct without an equivalent is an error with its line number, so the output is always the same model.
package convert
