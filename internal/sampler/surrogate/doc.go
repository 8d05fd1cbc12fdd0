// Package surrogate builds a cheap stand-in for the likelihood of a large plate: its second-order Taylor expansion
// around the maximum. The kernel surrogate proposes from it in delayed acceptance (Christen & Fox 2005), and hmcecs
// uses it as a control variate (Dang et al. 2019).
//
// The expansion is in the values through which the parameters enter the rows, such as regression coefficients. Its
// centre is found by a damped, saddle-free Newton method (Dauphin et al. 2014), started from a fit to a subset of the
// rows. The search uses only +, −, ×, ÷ and √ in a fixed order, so its result is bitwise reproducible on every machine.
package surrogate
