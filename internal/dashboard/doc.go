// Package dashboard serves the web dashboard, which shows runs live: their convergence diagnostics, their draws and
// their workers.
//
// A Server answers the JSON requests of the single-page application in files/ from a Source: a Cluster, or a Folder of
// local runs. While a run is in progress the diagnostics are the streaming estimates of its status. Once it ends they
// are replaced by those of drey summary (final.go). Traces are read incrementally and thinned (tracecache.go), so a
// request costs the same however long the run is. Outlying chains are found by their distance from the median in units
// of the median absolute deviation (outliers.go). Sessions implements sign-in by single-use links.
package dashboard
