package local

import (
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// statusFile shows a run's progress to other processes, such as drey ls. A nil statusFile does nothing. Errors are
// ignored, because the run matters more than its display.
type statusFile struct {
	dir     string
	written time.Time
}

// statusInterval is the least time between two writes.
const statusInterval = time.Second

// newStatusFile returns nil for a run without a directory, and for one whose stored draws show its progress.
func newStatusFile(cfg *plan.Config) *statusFile {
	fixedLength := cfg.StopRule().Every == 0 && !cfg.Traits().Lockstep
	if cfg.Dir == "" || fixedLength {
		return nil
	}
	return &statusFile{dir: cfg.Dir}
}

func (f *statusFile) update(s *transport.RunStatus) {
	if f != nil && time.Since(f.written) >= statusInterval {
		f.written = time.Now()
		_ = sink.WriteStatus(f.dir, s)
	}
}

func (f *statusFile) remove() {
	if f != nil {
		_ = os.Remove(filepath.Join(f.dir, store.StatusFile))
	}
}
