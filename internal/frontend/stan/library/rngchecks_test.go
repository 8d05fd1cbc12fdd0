package library

import (
	"strings"
	"testing"
)

// TestAllRNGsAreChecked: a function that draws has a domain for each of its arguments.
func TestAllRNGsAreChecked(t *testing.T) {
	all := map[string][]signature{}
	for name, f := range families() {
		if name != "wiener" && len(f.draws) > 0 { // which can't be drawn from
			all[name] = f.draws
		}
	}
	for _, f := range drawings() {
		all[strings.TrimSuffix(f.Name, "_rng")] = f.signatures
	}
	for name, signatures := range all {
		domains, ok := rngDomains[name]
		keys := strings.Fields(domains)
		if !ok || len(keys) != len(signatures[0].args) {
			t.Errorf("%s_rng has the domains %q", name, keys)
		}
		for _, key := range keys {
			if _, ok := domainsByKey[key]; !ok && key != "-" {
				t.Errorf("%s_rng: there is no domain %q", name, key)
			}
		}
	}
}
