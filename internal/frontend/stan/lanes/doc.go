// Package lanes computes with the values of Stan programs: numbers that are known, and values that depend on parameters.
//
// A Space traces what depends on parameters as drey's programs, and computes everything else at once. A value may have lanes: one for each iteration of
// a loop whose iterations are computed side by side, so that a loop over rows becomes one operation on all rows.
package lanes
