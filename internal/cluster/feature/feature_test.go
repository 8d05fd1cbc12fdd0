package feature

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
)

func TestMissing(t *testing.T) {
	run := &store.Run{
		Schema:   store.Schema{Stats: []store.Site{{Name: "halved_steps"}, {Name: "of_a_later_version"}}},
		Defaults: map[string]string{"delta_schemas": "a reason"},
	}
	needs := Needs("lockstep", run)
	if got := Missing(needs, Own()); len(got) > 0 {
		t.Errorf("this version lacks %q", got)
	}
	want := []string{"kernel lockstep", DeltaSchemas, "statistic halved_steps"}
	if got := Missing(needs, released); !slices.Equal(got, want) {
		t.Errorf("%q are missing, want %q", got, want)
	}
}

// TestNames checks that no name has changed since OldestRelease, which would keep runs from the workers of the other version.
func TestNames(t *testing.T) {
	var announced []string
	for name := range strings.FieldsSeq("nuts hmc split mala slice hmcecs surrogate barker mams tempering smc elliptical sa aies ess " +
		"mixedhmc chees laps svi lockstep") {
		announced = append(announced, Kernel(name))
	}
	for name := range strings.FieldsSeq("expansions contractions accepted estimate_variance block_accepted log_weight loss fit_steps " +
		"skipped_steps settled trajectory_length arrived log_evidence stages lagging halved_steps abandoned max_step_error " +
		"warmup_gradients replaced_chains other_mode") {
		announced = append(announced, Statistic(name))
	}
	if unknown := Missing(announced, Own()); len(unknown) > 0 {
		t.Errorf("this version lacks %q", unknown)
	}
	if chain.CompactVersion != 4 {
		t.Errorf("checkpoints of version %d need a feature of their own", chain.CompactVersion)
	}
}
