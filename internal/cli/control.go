package cli

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *command) stop() *cobra.Command {
	wait := false
	cmd := c.onCluster("stop", "Stop a run on a cluster and keep its draws",
		func(ctx context.Context, conn *client.Client, r transport.RunSummary) error {
			if err := conn.Stop(ctx, r.Run, "stopped by a user", wait); err != nil {
				return err
			}
			s, err := conn.Status(ctx, r.Run)
			if err != nil && transport.KindOf(err) == transport.NotFound { // as a job is, at once
				c.note(fmt.Sprintf("%s is stopped, and its submitter has removed it", r.Run))
				return nil
			}
			if err != nil {
				return err
			}
			c.note(c.describeStopped(s, uint64(r.Chains)))
			return nil
		})
	cmd.Flags().BoolVar(&wait, "wait", false, "first let all chains catch up with the furthest one, and produce some draws")
	return cmd
}

// describeStopped describes the state of a run that was just stopped.
func (c *command) describeStopped(s *transport.RunStatus, chains uint64) string {
	draws := summary.Count(int(s.Target/max(chains, 1)), "draw")
	switch {
	case s.State == transport.Stopping:
		return fmt.Sprintf("%s is stopping: it ends once each chain has %s (%s stop %s ends it at once)", s.Run, draws, c.Name, s.Run)
	case !s.State.Ended():
		return fmt.Sprintf("%s keeps running: one chain has all its %s, or nearly, and the others are catching up", s.Run, draws)
	case s.Notice != "":
		return fmt.Sprintf("%s is %s: %s", s.Run, s.State, s.Notice)
	}
	return fmt.Sprintf("%s is %s with %s of each chain; to continue: %s resume %s", s.Run, s.State, draws, c.Name, s.Run)
}

func (c *command) drain() *cobra.Command {
	f := c.cluster()
	cmd := &cobra.Command{
		Use: "drain WORKER [flags]", Short: "Make a worker hand over its chains and exit", Args: arguments("WORKER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !transport.IsToken(args[0]) {
				return usage("drain: %q is not a valid worker name (%s workers lists them)", args[0], c.Name)
			}
			return f.connect(cmd.Context(), func(conn *client.Client) error {
				err := conn.Drain(cmd.Context(), transport.PartyID(args[0]))
				if transport.KindOf(err) == transport.NotFound && err != nil {
					return usage("drain: the cluster has no worker %q (%s workers lists them)", args[0], c.Name)
				}
				return clusterError(err)
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	return cmd
}

func (c *command) logs() *cobra.Command {
	follow, asJSON := false, false
	cmd := c.onCluster("logs", "Print the log of a run on a cluster", func(ctx context.Context, conn *client.Client, r transport.RunSummary) error {
		write := func(l *transport.LogRecord) { _, _ = fmt.Fprintln(c.Out, logLine(l)) }
		if asJSON {
			handler := slog.NewJSONHandler(c.Out, nil)
			write = func(l *transport.LogRecord) { _ = handler.Handle(ctx, client.Record(l)) }
		}
		return conn.Logs(ctx, r.Run, follow, write)
	})
	cmd.Flags().BoolVar(&follow, "follow", false, "keep printing new log lines until interrupted")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	return cmd
}

// logLine formats a log record: time, level, text and key=value pairs.
func logLine(l *transport.LogRecord) string {
	level := "INFO"
	switch {
	case l.Level >= 8:
		level = "ERROR"
	case l.Level >= 4:
		level = "WARN"
	case l.Level < 0:
		level = "DEBUG"
	}
	out := fmt.Sprintf("%s %-5s %s", time.Unix(0, l.Time).UTC().Format("2006-01-02T15:04:05.000Z"), level, l.Text)
	for _, a := range l.Attributes {
		value := a.Value
		if strings.ContainsAny(value, " \"=") {
			value = strconv.Quote(value)
		}
		out += " " + a.Key + "=" + value
	}
	return out
}
