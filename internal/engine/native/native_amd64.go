package native

import "golang.org/x/sys/cpu"

// Vectors returns the functions that use vectors, nil if this processor has none of those that they are written for.
func Vectors() *Kernels {
	if !cpu.X86.HasAVX2 {
		return nil
	}
	width := tiled(widestTile / 2)
	if cpu.X86.HasAVX512F {
		width = widestTile
	}
	return &Kernels{"AVX2", choleskyAVX2, choleskyVJPAVX2, solveAVX2, solveTransposedAVX2, width.multiply, width.substitute}
}
