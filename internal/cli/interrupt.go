package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/view/progress"
)

// errInterrupted is the cause of a context that a signal cancelled.
var errInterrupted = errors.New("interrupted")

// errUnread is that of a context which ended since nobody reads what the command writes: drey export RUN | head.
var errUnread = fmt.Errorf("%w: nobody reads the output", errInterrupted)

// unread reports whether an error comes from that. The write that fails may be back before the signal is heard.
func unread(err error) bool {
	var file *fs.PathError
	return errors.Is(err, errUnread) || errors.As(err, &file) && file.Path == os.Stdout.Name() && errors.Is(err, syscall.EPIPE)
}

// grace is how long a command that was interrupted may take to end by itself. Those that only compute, a summary or a compilation, don't look
// whether they are wanted.
const grace = 700 * time.Millisecond

// orderly counts what a command is within that has to end in good order, however long it takes: a daemon, draws on their way to the disk.
type orderly struct{ under atomic.Int32 }

// whole calls f, which ends in good order when ctx ends.
func (o *orderly) whole(f func() error) error {
	o.under.Add(1)
	defer o.under.Add(-1)
	return f()
}

// chains calls f, which runs chains and tells update of them: once they have begun, it ends in good order.
func (o *orderly) chains(update func(progress.Run), f func(func(local.Progress)) (*local.Result, error)) (*local.Result, error) {
	begun := false
	defer func() {
		if begun {
			o.under.Add(-1)
		}
	}()
	return f(func(p local.Progress) {
		if !begun {
			begun = true
			o.under.Add(1)
		}
		if update != nil {
			update(progress.Run{Progress: p})
		}
	})
}

// or returns what f does, or errInterrupted soon after a signal that f doesn't heed. What f leaves undone ends with the process.
func (o *orderly) or(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	tick := time.NewTicker(grace)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-tick.C:
			if o.under.Load() == 0 && errors.Is(context.Cause(ctx), errInterrupted) {
				return context.Cause(ctx)
			}
		}
	}
}
