package settings_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/drey-sampler/drey/internal/settings"
)

// TestMigrate checks that a stored run gets the behaviour of its release for the settings that it lacks, and keeps all
// that it has.
func TestMigrate(t *testing.T) {
	decode := func(text string) (s settings.Settings) {
		if err := json.Unmarshal([]byte(text), &s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	const current = `{"kernel":"nuts","adapt":"pooled","halve_steps":"yes","share_rows":"yes"}`
	for stored, want := range map[string]string{
		`{"kernel":"nuts"}`:                 `{"kernel":"nuts","adapt":"per-chain","halve_steps":"no","share_rows":"no"}`,
		`{"kernel":"smc","adapt":"pooled"}`: `{"kernel":"smc","adapt":"pooled","reference":"wide"}`,
		`{"kernel":"svi","guide":"coupling"}`: `{"kernel":"svi","guide":"coupling","adapt":"per-chain","share_rows":"no",
			"params":"fixed","hidden":4}`,
		`{"kernel":"svi","guide":"normal","params":"fitted"}`: `{"kernel":"svi","guide":"normal","adapt":"per-chain",
			"share_rows":"no","params":"fitted"}`,
		`{"chains":4}`: `{"chains":4}`,
		current:        current,
	} {
		got := decode(stored)
		if settings.Migrate(&got); !reflect.DeepEqual(got, decode(want)) {
			t.Errorf("%s becomes %+v, want %s", stored, got, want)
		}
	}
}

// TestMigrateFit checks that a coupling flow stored without its number of terms has four, and that a stored number stays.
func TestMigrateFit(t *testing.T) {
	for stored, want := range map[int]int{0: 4, 5: 5} {
		if got := settings.MigrateFit(settings.Fit{Guide: "coupling", Hidden: stored}).Hidden; got != want {
			t.Errorf("%d terms become %d, want %d", stored, got, want)
		}
	}
}
