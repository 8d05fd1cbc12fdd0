package adapt

import "fmt"

// Moments is the host-side counterpart of Welford: the number of vectors, their mean, and the sums of squares or
// products of deviations, laid out like Welford.M2.
type Moments struct {
	Count    float64
	Mean, M2 []float64
}

// Pool merges the moments in order, so the result is bitwise reproducible on every machine. All parts must have the
// same shape; they are not modified. Source: Chan, Golub & LeVeque (1983), equations 1.5a and 1.5b.
func Pool(parts []Moments) (Moments, error) {
	if len(parts) == 0 {
		return Moments{}, fmt.Errorf("no moments to pool")
	}
	d, e := len(parts[0].Mean), len(parts[0].M2)
	out := Moments{Mean: make([]float64, d), M2: make([]float64, e)}
	for i, p := range parts {
		if len(p.Mean) != d || len(p.M2) != e || e != d && e != d*d {
			return Moments{}, fmt.Errorf("part %d of the moments has lengths %d and %d, want %d and %d", i, len(p.Mean), len(p.M2), d, e)
		}
		out.add(p)
	}
	return out, nil
}

// add merges b into a. The explicit conversions round each product, which prevents fused multiply-add.
func (a *Moments) add(b Moments) {
	n := a.Count + b.Count
	if b.Count == 0 {
		return
	}
	share := b.Count / n
	weight := float64(a.Count * share)
	d := len(a.Mean)
	delta := make([]float64, d)
	for i := range delta {
		delta[i] = b.Mean[i] - a.Mean[i]
		a.Mean[i] += float64(delta[i] * share)
	}
	for i := range a.M2 {
		product := float64(delta[i%d] * delta[i%d])
		if len(a.M2) != d {
			product = float64(delta[i/d] * delta[i%d])
		}
		a.M2[i] += b.M2[i] + float64(product*weight)
	}
	a.Count = n
}
