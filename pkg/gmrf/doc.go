// Package gmrf provides Gaussian Markov random fields (Rue & Held 2005): latent effects of areas and times whose
// precision matrices are sparse. The formula terms car(), rw1(), rw2(), ar1() and iid() compile to calls of it.
//
// An [Axis] lists the elements of a field and gives each row of the data one of them: [Areas] of a [Graph], [Times],
// [Periods] or [Levels]. A [Structure] says how they are correlated: [BYM2], [ICAR], [CAR], [RW1], [RW2], [AR1] or
// [IID]. [Effect] declares the field, or the interaction of two structures, and returns its value for each row:
//
//	areas := gmrf.Areas("county", d.County, graph)
//	years := gmrf.Times("year", d.Year, 2001, 1, 20)
//	eta = eta.Add(gmrf.Effect(c, "space", sdSpace, gmrf.BYM2(areas, rho)))
//	eta = eta.Add(gmrf.Effect(c, "time", sdTime, gmrf.RW1(years)))
//	eta = eta.Add(gmrf.Effect(c, "both", sdBoth, gmrf.ICAR(areas), gmrf.RW1(years)))
//
// A log density and its gradient take time proportional to the number of elements and edges, and the Hessian is as
// sparse as the graph, apart from one mean for each sum-to-zero constraint.
package gmrf
