package cmdstan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/model"
)

// checkInitNames looks at the initial values that are of no parameter. CmdStan ignores them, and clients rely on that
// when they pass a whole draw, so they only get a note. A single element of a parameter that has no value is an error:
// the chain would start at random.
func (r *run) checkInitNames(all model.Data, given map[string][]float64, path string) error {
	var parameters, ignored []string
	lacking := map[string]bool{}
	for _, v := range r.direct.Of(stan.Parameters) {
		parameters = append(parameters, v.DataName())
		lacking[wholeName(v.DataName())] = lacking[wholeName(v.DataName())] || given[v.Name] == nil
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if slices.ContainsFunc(parameters, func(p string) bool { return p == name || strings.HasPrefix(p, name+".") }) {
			continue // or a tuple or complex number, whose parts are the parameters
		}
		if whole := wholeName(name); lacking[whole] {
			return fmt.Errorf(`init: %s: %s is a single element: give all of %s under that name, as in {"%[3]s": [0.1, 0.2]}`,
				path, name, whole)
		}
		if near := spelling.Nearest(name, parameters); lacking[near] && len(name) > 1 {
			name += " (is " + near + " meant?)"
		}
		ignored = append(ignored, name)
	}
	if len(ignored) > 0 {
		r.say("%s has initial values that are of no parameter, and are ignored: %s.\n", path, phrase.Names(ignored))
	}
	return nil
}

// wholeName returns the variable that an element's name is of: z for z[1], and for z.1 as CSV files have it.
func wholeName(name string) string {
	if i := strings.IndexAny(name, "[.:"); i > 0 {
		return name[:i]
	}
	return name
}
