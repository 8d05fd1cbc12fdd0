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

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

const (
	// A tunnel sends a keep-alive every keepAliveInterval and is considered dead after keepAliveTimeout without one,
	// because a connection can die silently.
	keepAliveInterval, keepAliveTimeout = 15 * time.Second, 45 * time.Second
	// minBackoff and maxBackoff bound the delay before a lost tunnel is reopened.
	minBackoff, maxBackoff = time.Second, 30 * time.Second
)

// Tunnel keeps a reverse ssh tunnel open from one of the given ports on a host to a local address, until ctx ends. It
// calls up whenever the tunnel comes up, reopens it when it is lost, and fails if it cannot be opened at all. A host
// may keep a dead tunnel's port bound for a long time, so each attempt uses the next port.
func Tunnel(ctx context.Context, host string, ports []string, to string, log *slog.Logger, up func()) error {
	made, pause := false, minBackoff
	for i := 0; ; i++ {
		err := tunnel(ctx, host, ports[i%len(ports)], to, func() {
			made, pause = true, minBackoff
			up()
		})
		if ctx.Err() != nil {
			return nil
		}
		if !made && i == len(ports)-1 {
			return err
		}
		log.Warn("ssh tunnel failed", "host", host, "port", ports[i%len(ports)], "error", err)
		if !made {
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
			pause = min(2*pause, maxBackoff)
		}
	}
}

// tunnel opens a tunnel and returns when it is lost. Its ssh session echoes the keep-alives.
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
	last := time.AfterFunc(keepAliveTimeout, func() { cancel(errors.New("nothing comes through it any more")) })
	defer last.Stop()
	go sendKeepAlives(ctx, in)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == outputMarker {
			last.Reset(keepAliveTimeout)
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

// sendKeepAlives writes keep-alives until ctx ends or a write fails.
func sendKeepAlives(ctx context.Context, to io.WriteCloser) {
	defer to.Close()
	for {
		if _, err := fmt.Fprintln(to, outputMarker); err != nil {
			return
		}
		if concurrent.Sleep(ctx, keepAliveInterval) != nil {
			return
		}
	}
}
