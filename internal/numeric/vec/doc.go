// Package vec has the vector arithmetic and the random numbers of the fits that run on the host.
//
// It gives the same bits on every machine: no product is fused with a sum, and logarithms don't come from package math,
// whose versions differ between architectures.
package vec
