// Package reduce rewrites log densities for data that are known, so that fewer rows of them are read.
//
// What a density sums over rows is cut into addends. Those of each kind are computed from less than the rows:
//
//   - The square of what is linear in the parameters, as the normal distribution has it, is |R(φ - φ̂) + k|² + ρ²: R is the
//     triangular factor of the data, from orthogonal transformations, φ̂ near the least-squares fit, and k what is left of the data
//     there. Parameters that rows take by group make a small block for each group.
//   - What is linear takes a sum of the data for each parameter.
//   - Anything else takes each kind of row once, with a weight.
//
// What is added up by an index before it is summed, as where a discrete variable is summed out, takes each kind of row once too, and then each kind of
// what the rows were added to.
//
// Still does the first two for what is known only within a program: the elements of the position that stand still while others move. Ahead does them for
// data that are not known yet.
//
// A sum is rewritten as a whole, where that is cheaper by a clear margin, and else left alone with all its bits. What is computed here is made
// of + - × ÷ √ in a fixed order, and of package eval's operations: it is the same on every machine.
package reduce
