// Package transportmap has what all kinds of transport map share: their programs and stored form, the settings and the
// result of a fit, and the trajectories of a pilot chain. Packages regression and block fit them.
package transportmap
