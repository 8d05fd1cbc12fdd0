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
		if got := Missing(Needs(c.kernel, &store.Run{Schema: *halving}), c.has); !slices.Equal(got, c.want) {
			t.Errorf("%s on %q: %q are missing, want %q", c.kernel, c.has, got, c.want)
		}
	}
}

// TestTransportMaps checks that a mapped run is kept from 2abb160, but not from later releases, which do not name the
// feature either.
func TestTransportMaps(t *testing.T) {
	needs := Needs("split", &store.Run{Files: []store.Input{{Name: store.TransportFile}}})
	if got := Missing(needs, Assumed("wasm drey-wasm-4 (devel 36690d3897acdccb)")); !slices.Equal(got, []string{TransportMaps}) {
		t.Errorf("2abb160 lacks %q", got)
	}
	if got := Missing(needs, Assumed("wasm drey-wasm-4 (devel c5f0a171dfb0f399)")); len(got) > 0 {
		t.Errorf("6c5d99cf lacks %q", got)
	}
}

// TestJointConditionals checks that only a program file's conditional of several sites is kept from older workers.
func TestJointConditionals(t *testing.T) {
	for _, c := range []struct {
		file, gibbs string
		want        bool
	}{
		{store.ProgramFile, "own: a b", true},
		{store.ProgramFile, "own: a, slice: b", false},
		{store.DataFile, "own: a b", false},
	} {
		run := &store.Run{Files: []store.Input{{Name: c.file}}}
		run.Settings.Gibbs = c.gibbs
		if got := slices.Contains(Missing(Needs("nuts", run), Assumed("")), JointConditionals); got != c.want {
			t.Errorf("%q with %s: missing is %v, want %v", c.gibbs, c.file, got, c.want)
		}
	}
}

// TestDataFiles checks that older workers get a streamed run only if they are sent its rows.
func TestDataFiles(t *testing.T) {
	for key, want := range map[string]bool{ReadByWorkers: true, "batch": false} {
		run := &store.Run{Defaults: map[string]string{key: "a reason"}}
		if got := slices.Contains(Missing(Needs("svi", run), Assumed("")), DataFiles); got != want {
			t.Errorf("with %s: missing is %v, want %v", key, got, want)
		}
	}
}

// TestTypedFiles checks that workers which only have DataFiles keep the runs of their version, and get no later ones.
func TestTypedFiles(t *testing.T) {
	older := append(Assumed(""), DataFiles)
	for key, want := range map[string]bool{DeclaredTypes: true, ReadByWorkers: false} {
		run := &store.Run{Defaults: map[string]string{key: "a reason"}}
		if got := slices.Contains(Missing(Needs("svi", run), older), TypedFiles); got != want {
			t.Errorf("with %s: missing is %v, want %v", key, got, want)
		}
	}
}

func TestDeltaSchemas(t *testing.T) {
	older := append(Assumed(""), DataFiles, TypedFiles)
	for key, want := range map[string]bool{"delta_schemas": true, DeclaredTypes: false} {
		run := &store.Run{Defaults: map[string]string{key: "a reason"}}
		if got := slices.Contains(Missing(Needs("svi", run), older), DeltaSchemas); got != want {
			t.Errorf("with %s: missing is %v, want %v", key, got, want)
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
