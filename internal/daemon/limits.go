package daemon

import (
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// limits are those of a file, which is read again when it has changed.
type limits struct {
	path string
	log  *slog.Logger

	mu     sync.Mutex // guards the fields below
	text   string
	parsed *coordinator.Limits
	read   time.Time
}

// limitsTime is how long limits hold until the file is looked at again.
const limitsTime = 5 * time.Second

// openLimits reads limits for the first time.
func openLimits(path string, log *slog.Logger) (*limits, error) {
	l := &limits{path: path, log: log}
	return l, l.renew()
}

// renew reads the file. What can't be read changes nothing.
func (l *limits) renew() error {
	l.read = time.Now()
	text, err := os.ReadFile(l.path)
	if err != nil {
		return fmt.Errorf("--limits: %w", err)
	}
	if l.parsed != nil && string(text) == l.text {
		return nil
	}
	l.text = string(text)
	parsed, err := coordinator.ParseLimits(l.text)
	if err != nil {
		return fmt.Errorf("--limits %s: %w", l.path, err)
	}
	l.parsed = parsed
	return nil
}

// now returns the limits that hold now.
func (l *limits) now() *coordinator.Limits {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.read) >= limitsTime {
		was := l.text
		if err := l.renew(); err != nil && l.text != was {
			l.log.Warn("the limits stay as they were", "reason", err.Error())
		}
	}
	return l.parsed
}
