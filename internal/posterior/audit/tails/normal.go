package tails

import "math"

// normal is a normal distribution.
type normal struct{ mean, sd float64 }

// fitNormal matches the quartiles of at least four finite values, which it reorders.
func fitNormal(values []float64) normal {
	const iqr = 1.349 // of the standard normal
	n := len(values)
	median := orderStatistic(values, n/2)
	low := orderStatistic(values[:n/2], n/4)
	high := orderStatistic(values[n/2:], 3*n/4-n/2)
	return normal{mean: median, sd: (high - low) / iqr}
}

// orderStatistic returns the k-th smallest value, from 0, and partitions the values around it, by Hoare's quickselect.
// Sorting instead took a third of the check's time in large models.
func orderStatistic(values []float64, k int) float64 {
	for low, high := 0, len(values)-1; low < high; {
		pivot, i, j := values[k], low, high
		for i <= j {
			for values[i] < pivot {
				i++
			}
			for pivot < values[j] {
				j--
			}
			if i <= j {
				values[i], values[j] = values[j], values[i]
				i++
				j--
			}
		}
		if j < k {
			low = i
		}
		if k < i {
			high = j
		}
	}
	return values[k]
}

func (g normal) standardise(x float64) float64 { return (x - g.mean) / g.sd }

func (g normal) logDensity(x float64) float64 {
	z := g.standardise(x)
	return float64(-z*z/2) - math.Log(g.sd*math.Sqrt(2*math.Pi))
}
