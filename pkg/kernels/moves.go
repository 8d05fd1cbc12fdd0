package kernels

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Move names an ensemble move, or a weighted mixture of moves such as "differential=3,stretch". Weights default to 1.
type Move string

// The moves.
const (
	Conjugate    Move = "conjugate"    // along each of Axes, then Differential; only Differential in warmup and for other walkers
	Differential Move = "differential" // along the difference of two other walkers
	Stretch      Move = "stretch"      // toward or away from another walker; AIES only
	Gaussian     Move = "gaussian"     // along a normal draw with the other walkers' covariance; ESS only
	KDE          Move = "kde"          // along the difference of two draws from their kernel density estimate; ESS only
	Random       Move = "random"       // along an isotropic random direction; ESS only
)

// parse returns the components of a mixture and their cumulative probabilities.
func (m Move) parse() (kinds []Move, shares []float64, err error) {
	total := 0.0
	for part := range strings.SplitSeq(string(m), ",") {
		name, text, given := strings.Cut(part, "=")
		weight := 1.0
		if given {
			if weight, err = strconv.ParseFloat(strings.TrimSpace(text), 64); err != nil || !(weight > 0) || math.IsInf(total+weight, 1) {
				return nil, nil, fmt.Errorf("%q: want a positive weight after the =", part)
			}
		}
		total += weight
		kinds, shares = append(kinds, Move(strings.TrimSpace(name))), append(shares, total)
	}
	for i := range shares {
		shares[i] /= total
	}
	return kinds, shares, nil
}

// has reports whether kind is a component of the mixture.
func (m Move) has(kind Move) bool {
	kinds, _, _ := m.parse()
	return slices.Contains(kinds, kind)
}

// validate returns an error if the mixture has a component that the kernel does not support.
func (m Move) validate(kernel string, legal ...string) error {
	kinds, _, err := m.parse()
	if err != nil {
		return fmt.Errorf("the moves of %s: %w", kernel, err)
	}
	for _, kind := range kinds {
		if !slices.Contains(legal, string(kind)) {
			return fmt.Errorf("%s has no move %q (want %s, or several separated by commas)", kernel, kind, strings.Join(legal, ", "))
		}
	}
	return nil
}

// withRandomMove selects a component of a valid mixture with the uniform number u, and calls f with it.
func withRandomMove[T any](m Move, u tensor.Value, f func(kind Move) T) T {
	kinds, shares, _ := m.parse()
	var from func(i int) T
	from = func(i int) T {
		if i == len(kinds)-1 {
			return f(kinds[i])
		}
		return tensor.Cond(u.Lt(shares[i]), func() T { return f(kinds[i]) }, func() T { return from(i + 1) })
	}
	return from(0)
}
