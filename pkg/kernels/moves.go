package kernels

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Move is a kind of move of a walker, or several with their weights, of which each move draws one: "differential=3,stretch". A weight is 1 unless it is given.
type Move string

// The moves.
const (
	Conjugate    Move = "conjugate"    // along one of Axes after another, then as Differential; in warmup and for other walkers than the first only so
	Differential Move = "differential" // along the difference of two others
	Stretch      Move = "stretch"      // to or from another; of AIES
	Gaussian     Move = "gaussian"     // along a normal draw with the covariances of the others; of ESS
	KDE          Move = "kde"          // along the difference of two draws from a kernel density estimate of the others; of ESS
	Random       Move = "random"       // along any direction; of ESS
)

// parse returns the kinds of a move, and the share of all weights that each has with those before it.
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

// has reports whether a kind is among those of a move.
func (m Move) has(kind Move) bool {
	kinds, _, _ := m.parse()
	return slices.Contains(kinds, kind)
}

// validate returns an error unless a kernel has all kinds of a move.
func (m Move) validate(kernel string, legal ...string) error {
	kinds, _, err := m.parse()
	if err != nil {
		return fmt.Errorf("the moves of %s: %w", kernel, err)
	}
	for _, kind := range kinds {
		if !slices.Contains(legal, string(kind)) {
			return fmt.Errorf("%s has no move %q (want %s, or several with commas between them)", kernel, kind, strings.Join(legal, ", "))
		}
	}
	return nil
}

// drawn returns what f makes of a kind that is drawn from a valid move, by a uniform number.
func drawn[T any](m Move, u tensor.Value, f func(kind Move) T) T {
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
