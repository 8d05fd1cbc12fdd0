package feature

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/store"
)

func TestMissing(t *testing.T) {
	halving := &store.Schema{Stats: []store.Site{{Name: "halved_steps"}, {Name: "of_a_later_version"}}}
	for _, c := range []struct {
		kernel    string
		has, want []string
	}{
		{"lockstep", Own(), nil},
		{"nuts", Assumed("wasm drey-wasm-4 (devel c5f0a171dfb0f399)"), nil},
		{"lockstep", Assumed("wasm drey-wasm-4 (devel c5f0a171dfb0f399)"), []string{"kernel lockstep"}},
		{"nuts", Assumed("wasm drey-wasm-4 (devel 36690d3897acdccb)"), []string{"statistic halved_steps"}},
	} {
		if got := Missing(Needs(c.kernel, halving), c.has); !slices.Equal(got, c.want) {
			t.Errorf("%s on %q: %q are missing, want %q", c.kernel, c.has, got, c.want)
		}
	}
}

// TestNames checks that no name has changed, which would keep runs from the workers of other versions.
func TestNames(t *testing.T) {
	if unknown := Missing(append(Assumed(""), Lockstep()...), Own()); len(unknown) > 0 {
		t.Errorf("this version lacks %q", unknown)
	}
	if chain.CompactVersion != 4 {
		t.Errorf("checkpoints of version %d need a feature of their own", chain.CompactVersion)
	}
}
