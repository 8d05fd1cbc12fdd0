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

// checkInitNames checks the initial values that match no parameter. CmdStan ignores them, and clients rely on that when
// they pass a whole draw, so they only get a note. A single element of a parameter that has no value is an error,
// because the chain would silently start at random.
func (r *run) checkInitNames(all model.Data, given map[string][]float64, path string) error {
	var parameters, ignored []string
	lacking := map[string]bool{}
	for _, v := range r.instance.Of(stan.Parameters) {
		parameters = append(parameters, v.DataName())
		lacking[baseName(v.DataName())] = lacking[baseName(v.DataName())] || given[v.Name] == nil
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if slices.ContainsFunc(parameters, func(p string) bool { return p == name || strings.HasPrefix(p, name+".") }) {
			continue // a parameter, or a tuple or complex variable whose parts are parameters
		}
		if whole := baseName(name); lacking[whole] {
			return fmt.Errorf(`init: %s: %s is a single element: give all of %s under that name, as in {"%[3]s": [0.1, 0.2]}`,
				path, name, whole)
		}
		if near := spelling.Nearest(name, parameters); lacking[near] && len(name) > 1 {
			name += " (is " + near + " meant?)"
		}
		ignored = append(ignored, name)
	}
	if len(ignored) > 0 {
		r.printf("%s has initial values that are of no parameter, and are ignored: %s.\n", path, phrase.Names(ignored))
	}
	return nil
}

// baseName returns the variable that an element belongs to: z for z[1], and for z.1 as in CSV files.
func baseName(name string) string {
	if i := strings.IndexAny(name, "[.:"); i > 0 {
		return name[:i]
	}
	return name
}
