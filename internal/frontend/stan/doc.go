// Package stan turns a program in the Stan language and its data into a model. It follows the Stan Reference Manual,
// version 2.40.
//
// There is no code generator. An interpreter runs the program by partial evaluation (Jones, Gomard and Sestoft 1993):
// whatever depends only on data is computed at once and is "known", and whatever depends on parameters is "traced",
// that is, recorded as tensor operations. Sizes, indices and most conditions are therefore concrete, and little static
// analysis is needed. A condition on parameters runs both branches and selects between their results (branches.go).
//
// A for loop is compiled in the first of three ways that works (strategy.go):
//
//   - vectorized, with one lane per iteration, if no iteration depends on another (vectorize.go, dependence.go);
//   - lowered to a scan, whose body is traced once, and which may contain other scans (scan.go, buckets.go);
//   - unrolled, if it is short or nothing else works (unroll.go).
//
// Dot products of slices that shift with the loop variable become convolutions (sliding.go, renewal.go).
//
// If the rows of a table are streamed, its columns are traced too (streamed.go), and a loop over them is traced for one
// row (rowloops.go).
//
// The subpackages are the stages: syntax parses, typecheck checks types, library has the built-in functions and
// distributions, pedantic warns about likely mistakes, values has the operations on known and traced values, and
// convert translates a program to Go source.
package stan
