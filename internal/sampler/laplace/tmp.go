package laplace

import "github.com/drey-sampler/drey/pkg/store"

// MaxSearches bounds the searches for modes, and so the initial positions that a fit uses.
const MaxSearches = maxSearches

// Multimodal reports whether the heaviest mode is not the only one that matters, or may not be. modes may be nil.
func Multimodal(modes *store.ModeSearch) bool {
	return modes != nil && (modes.Incomplete || len(modes.Others) > 0 && float64(modes.Others[0].LogMassRatio) > log(store.NegligibleMass))
}
