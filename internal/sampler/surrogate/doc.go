// Package surrogate builds a cheap stand-in for the likelihood of a large plate: its second-order Taylor expansion
// around the maximum. The kernel surrogate proposes from it in delayed acceptance (Christen & Fox 2005), and hmcecs
// uses it as a control variate (Dang et al. 2019).
//
// The expansion is in the values through which the parameters enter the rows, such as regression coefficients. Its
// centre is found by a damped, saddle-free Newton method (Dauphin et al. 2014), started from a fit to a subset of the
// rows. The Hessian is sparse in the values that rows look up, such as group effects.
//
// One more pass measures each row's error at draws from the Laplace approximation. The worst rows, such as those of a
// level without events, leave the expansion and are evaluated exactly. The errors of the rest give the size of the
// subsample, or show that the kernel would be of no use.
//
// The search uses only +, −, ×, ÷ and √ in a fixed order, so its result is bitwise reproducible on every machine.
package surrogate
