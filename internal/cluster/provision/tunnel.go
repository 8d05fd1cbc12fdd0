package provision

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"
)

const (
	// beat is the pause between two signs of life through a tunnel, silent how long there may be none: a connection may be dead and nobody says so.
	beat, silent = 15 * time.Second, 45 * time.Second
	// leastPause and mostPause are those before a lost tunnel is made again.
	leastPause, mostPause = time.Second, 30 * time.Second
)

// Tunnel has ports on a machine lead to an address here, one at a time, until the context ends. It calls up each time that there is a tunnel, makes a lost
// one again, and fails if the first can't be made. The machine may think for long that a lost tunnel still has its port, so the next one takes another.
func Tunnel(ctx context.Context, host string, ports []string, to string, log *slog.Logger, up func()) error {
	made, pause := false, leastPause
	for i := 0; ; i++ {
		err := tunnel(ctx, host, ports[i%len(ports)], to, func() {
			made, pause = true, leastPause
			up()
		})
		if ctx.Err() != nil {
			return nil
		}
		if !made && i == len(ports)-1 {
			return err
		}
		log.Warn("no tunnel", "host", host, "port", ports[i%len(ports)], "error", err)
		if !made {
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
			pause = min(2*pause, mostPause)
		}
	}
}

// tunnel makes a tunnel, and returns when it is lost. The session that it needs sends back what it gets.
func tunnel(ctx context.Context, host, port, to string, up func()) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	cmd := sshCommand(ctx, host, "exec cat", "-o", "ExitOnForwardFailure=yes", "-R", "127.0.0.1:"+port+":"+to)
	var said strings.Builder
	cmd.Stderr = &said
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2, cmd.Start()); err != nil {
		return err
	}
	last := time.AfterFunc(silent, func() { cancel(errors.New("nothing comes through it any more")) })
	defer last.Stop()
	go beats(ctx, in)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == begins {
			last.Reset(silent)
			up()
			up = func() {}
		}
	}
	err := cmd.Wait()
	if why := context.Cause(ctx); why != nil {
		return why
	}
	return sshError(host, said.String(), errors.Join(err, errors.New("the connection has ended")))
}

// beats writes signs of life until the context ends, or nobody reads them.
func beats(ctx context.Context, to io.WriteCloser) {
	defer to.Close()
	for {
		if _, err := fmt.Fprintln(to, begins); err != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(beat):
		}
	}
}
