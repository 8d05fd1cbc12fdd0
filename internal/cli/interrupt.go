package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/progress"
)

// errInterrupted is the cause of a context that a signal cancelled.
var errInterrupted = errors.New("interrupted")

// errBrokenPipe is the cause of a context that ended because the output pipe was closed, as in drey export RUN | head.
var errBrokenPipe = fmt.Errorf("%w: nobody reads the output", errInterrupted)

// isBrokenPipe reports whether an error comes from a closed output pipe. The failing write may return before the signal
// arrives.
func isBrokenPipe(err error) bool {
	return errors.Is(err, errBrokenPipe) || screen.NoReader(err, os.Stdout)
}

// interruptGrace is how long an interrupted command may take to return. Pure computations, such as a summary or a
// compilation, do not check their context.
const interruptGrace = 700 * time.Millisecond

// shutdown counts the active sections that must shut down gracefully, however long that takes: a daemon, or chains with
// unwritten draws.
type shutdown struct{ active, ended atomic.Int32 }

func (o *shutdown) endSection() {
	o.ended.Add(1)
	o.active.Add(-1)
}

// gracefully calls f as such a section. f must return soon after the command's context ends.
func (o *shutdown) gracefully(f func() error) error {
	o.active.Add(1)
	defer o.endSection()
	return f()
}

// runChains calls f, which runs chains and reports their progress. It becomes such a section with the first report.
func (o *shutdown) runChains(update func(progress.Run), f func(func(local.Progress)) (*local.Result, error)) (*local.Result, error) {
	begun := false
	defer func() {
		if begun {
			o.endSection()
		}
	}()
	return f(func(p local.Progress) {
		if !begun {
			begun = true
			o.active.Add(1)
		}
		if update != nil {
			update(progress.Run{Progress: p})
		}
	})
}

// interruptible returns the result of f, or errInterrupted soon after a signal that f ignores. In that case f ends with
// the process. It has at least interruptGrace after its last graceful section, to release locks and say how to continue.
func (o *shutdown) interruptible(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	tick := time.NewTicker(interruptGrace)
	defer tick.Stop()
	for {
		ended := o.ended.Load()
		select {
		case err := <-done:
			return err
		case <-tick.C:
			if o.active.Load() == 0 && o.ended.Load() == ended && errors.Is(context.Cause(ctx), errInterrupted) {
				return context.Cause(ctx)
			}
		}
	}
}
