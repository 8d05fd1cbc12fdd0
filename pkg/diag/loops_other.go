//go:build !amd64

package diag

const useAVX = false

// None of these is called without useAVX.

func shiftedSumAVX(*[lanes]float64, []float64, float64)          { panic(noAVX) }
func squaredDistancesAVX(*[lanes]float64, []float64, float64)    { panic(noAVX) }
func subtractAVX([]float64, []float64, float64)                  { panic(noAVX) }
func extentAVX(*[2][lanes]float64, []float64) bool               { panic(noAVX) }
func maskWithinAVX([]float64, float64, float64) uint64           { panic(noAVX) }
func productsAVX(*[widestProducts]float64, []float64, []float64) { panic(noAVX) }

const noAVX = "diag: this architecture has no AVX"
