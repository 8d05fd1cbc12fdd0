// Package algebra manipulates log densities symbolically. It sums their terms efficiently, rewrites logarithms for
// numerical stability, moves computation from rows to the groups that they index, and analyses dependencies.
//
// This package is part of drey's implementation, and not meant for users.
package algebra
