package diag

import "golang.org/x/sys/cpu"

// useAVX selects the loops in loops_amd64.s. Tests turn it off.
var useAVX = cpu.X86.HasAVX

// In all of these x is not empty, and except in productsAVX its length is a multiple of lanes.

//go:noescape
func shiftedSumAVX(sums *[lanes]float64, x []float64, m float64)

//go:noescape
func squaredDistancesAVX(sums *[lanes]float64, x []float64, m float64)

//go:noescape
func subtractAVX(dst, x []float64, m float64)

//go:noescape
func extentAVX(ends *[2][lanes]float64, x []float64) (hasNaN bool)

//go:noescape
func maskWithinAVX(x []float64, low, high float64) uint64

//go:noescape
func productsAVX(sums *[widestProducts]float64, x, y []float64)
