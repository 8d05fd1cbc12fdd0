package numeric

import "golang.org/x/sys/cpu"

var useAVX = cpu.X86.HasAVX

// In both of these, n is a positive multiple of 4.

//go:noescape
func addScaledAVX(y *float64, a float64, x *float64, n int)

//go:noescape
func dotAVX(sums *[4]float64, x, y *float64, n int)
