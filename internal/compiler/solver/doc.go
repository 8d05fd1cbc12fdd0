// Package solver holds the root finder and the quadrature that models call, and the switch that tightens the tolerances
// of all solvers in a traced program. Packages solve and ode are the public interface.
package solver
