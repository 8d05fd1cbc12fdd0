// Package results has what a run left: its draws, on disk or in memory, and their summary.
package results
