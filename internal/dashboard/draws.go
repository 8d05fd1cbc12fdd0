package dashboard

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Limits that keep requests cheap, however many chains and parameters a run has.
const (
	maxChains = 32  // whose draws are read
	maxNames  = 200 // results of a parameter search
)

// elementOf finds a parameter by its label or flat name.
func elementOf(schema *store.Schema, name string) (store.Element, error) {
	for _, site := range schema.Sites {
		if !strings.HasPrefix(name, site.Name) {
			continue
		}
		for _, all := range [][]string{store.Labels(site), store.FlatNames(site)} {
			if k := slices.Index(all, name); k >= 0 {
				return store.Element{Site: site.Name, Index: k}, nil
			}
		}
	}
	return store.Element{}, transport.Errorf(transport.NotFound, "page", "the run stores no parameter %q", name)
}

// search returns the first most labels that contain text, in the run's order, and the total number of matches.
func search(schema *store.Schema, text string, most int) (names []string, all int) {
	names, text = []string{}, strings.ToLower(text)
	for _, site := range schema.Sites {
		if site.Kind == store.Auxiliary {
			continue
		}
		for _, label := range store.Labels(site) {
			if strings.Contains(strings.ToLower(label), text) {
				if all++; len(names) < most {
					names = append(names, label)
				}
			}
		}
	}
	return names, all
}

// selectChains returns the valid requested chains, or else most chains, evenly spaced.
func selectChains(wanted []int, chains, most int) []int {
	var out []int
	for _, c := range wanted {
		if c >= 0 && c < chains && !slices.Contains(out, c) && len(out) < maxChains {
			out = append(out, c)
		}
	}
	if len(out) > 0 {
		slices.Sort(out)
		return out
	}
	n := min(chains, most)
	for i := range n {
		out = append(out, i*chains/n)
	}
	return out
}
