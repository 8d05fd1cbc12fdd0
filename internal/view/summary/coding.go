package summary

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
)

// Coding names the events of a run's binary outcomes and the reference levels of its factors, which decide the signs of its coefficients. It is "" for a run
// without any.
func Coding(run *store.Run) string {
	var sentences []string
	for _, kind := range []struct {
		name   string
		levels map[string]string
	}{{"Event", run.Events}, {"Reference level", run.ReferenceLevels}} {
		var pairs []string
		for _, column := range slices.Sorted(maps.Keys(kind.levels)) {
			pairs = append(pairs, fmt.Sprintf("%s = %q", column, kind.levels[column]))
		}
		if len(pairs) > 1 {
			kind.name += "s"
		}
		if len(pairs) > 0 {
			sentences = append(sentences, kind.name+": "+strings.Join(pairs, ", ")+".")
		}
	}
	return strings.Join(sentences, " ")
}
