// Package algebra manipulates log densities symbolically. It sums their terms efficiently, rewrites logarithms for
// numerical stability, moves computation from rows to the groups that they index, and analyses dependencies.
package algebra
