package prepared

import (
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestSecondsOfStreamedPlan checks that reading the rows is a part of tracing, and that an hour of learning a flow counts as the
// map and not as reading.
func TestSecondsOfStreamedPlan(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	parts := &countParts{rows: 1000}
	outline := orPanic(model.FunctionOf(countModel).NewOfParts(model.F64, "m", parts))
	m := orPanic(modeldata.OutOfCore(outline, parts, 1<<10, plan.Document{Text: []byte("{}")}))
	defer m.Rows.Close()
	cfg := plan.DefaultConfig()
	cfg.Engine = "wasm"
	cfg.Seed = new(uint64)
	cfg.Began = time.Now().Add(-3 * time.Hour)
	cfg.FlowTime = time.Hour
	s := orPanic(New(cfg, m)).Seconds
	if s.ReadRows <= 0 || s.Map < 3600 || s.ReadRows+s.Modes+s.Map > s.Trace || s.Read < 2*3600 || s.Read >= 3*3600 {
		t.Errorf("%+v", s)
	}
}
