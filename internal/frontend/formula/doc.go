// Package formula makes models of formulas, as users of brms, lme4 and Bambi write them: y ~ x + (1 | g).
//
// A formula and its data become the text of a model in Go. drey init --formula writes that text, and drey run evaluates it, so both draw the same bits.
package formula
