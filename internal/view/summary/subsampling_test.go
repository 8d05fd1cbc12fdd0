package summary

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

// TestSubsampleRemedy checks that the advice never suggests a subsample as large as its plate.
func TestSubsampleRemedy(t *testing.T) {
	for _, c := range []struct {
		subsample string
		of        int
		variance  float64
		want      string
	}{
		{"row=1000", 1_000_000, 4.04, "(--subsample row=4100),"},
		{"row=1000", 4101, 4.04, "(--subsample row=4100),"},
		{"row=1000", 4100, 4.04, "use --kernel nuts"},
		{"value=15", 272, 300, "use --kernel nuts"},
		{"row=1000", 0, 4.04, "(--subsample row=4100),"}, // of a run from before the plate was recorded
		{"row=1000", 0, 1e12, "use --kernel nuts"},
		{"", 0, 3, "use a larger subsample (--subsample)"},
	} {
		run := &store.Run{Settings: settings.Settings{Kernels: settings.Kernels{Subsample: c.subsample}}, SubsampleOf: c.of}
		if got := subsampleRemedy(message.Plain, run, c.variance); !strings.Contains(got, c.want) {
			t.Errorf("%s of %d rows, variance %g: %q does not say %q", c.subsample, c.of, c.variance, got, c.want)
		}
	}
}
