// Package library implements the built-in functions and distributions of Stan, as specified in the Stan Functions
// Reference and implemented in Stan Math.
//
// A function is a row with its name, its type signatures (see signature.go for the notation) and its implementation in
// terms of package values, so that it works on known, traced and vectorized arguments alike. A distribution is a row of
// type Distribution in one of the dist_*.go files. constraints.go has the transforms between constrained and
// unconstrained parameters.
package library
