package density

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/bundle"
)

// MeasureOf infers the measure of a site from its manifest, which is all that a program file or the run of an earlier
// version has. It returns "" for distributions that may have point masses.
func MeasureOf(s *bundle.SiteInfo) bundle.Measure {
	switch {
	case s.Kind != bundle.Observed || s.Distribution == "":
		return s.Measure
	case containsAny(s.Constraint, "integer", "0 or 1", "counts", "multinomial"), s.Constraint == "" && !strings.HasPrefix(s.DType, "f"):
		return bundle.Probability // PyMC states no support, but its discrete variables have integer types
	case containsAny(s.Distribution, "mixture", "inflated", "extended", "custom", "delta", "unit"), containsAny(s.Constraint, "dependent"):
		return ""
	}
	return bundle.Density
}

// containsAny reports whether a text has one of the parts, ignoring case.
func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(strings.ToLower(text), strings.ToLower(part)) })
}
