// Package plot draws draws: traces, ranks, pairs, energies, densities, intervals, forecasts and checks, each a picture of plain numbers.
package plot
