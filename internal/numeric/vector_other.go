//go:build !amd64

package numeric

const useAVX = false

// Neither of these is called without useAVX.

func addScaledAVX(*float64, float64, *float64, int) { panic(noAVX) }
func dotAVX(*[4]float64, *float64, *float64, int)   { panic(noAVX) }

const noAVX = "numeric: this architecture has no AVX"
