package predict

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

func TestDurationsOfRunsWithoutUnits(t *testing.T) {
	wait := dataset.Array{Shape: []int{1}, I64: []int64{7}, Note: column.DurationNote("wait", "microseconds")}
	for _, units := range []map[string]string{nil, {"other": "seconds"}, {"wait": "microseconds"}} {
		got := InUnits(model.Data{"wait": wait}, units)["wait"].(dataset.Array)
		_, unit := column.ParseDurationNote(got.Note)
		saysSo := strings.Contains(got.Note, "the run records no unit")
		if saysSo != (units["wait"] == "") || unit != "microseconds" || got.I64[0] != 7 {
			t.Errorf("fitted with %v: %v, with the note %q", units, got.I64, got.Note)
		}
	}
}
