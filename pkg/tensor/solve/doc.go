// Package solve provides root finding and numerical integration for models. Both are differentiable with respect to
// every Value that their functions use.
package solve
