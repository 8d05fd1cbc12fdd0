package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

func (c *command) watch() *cobra.Command {
	f := c.cluster()
	asJSON := false
	cmd := &cobra.Command{
		Use: "watch [RUN] [flags]", Short: "Show the progress of the latest cluster run, or of RUN", Args: optional("RUN"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.withRun(cmd.Context(), args, func(conn *client.Client, r transport.RunSummary) error {
				return c.follow(cmd.Context(), conn, r.Run, clusterDisplay(c.Out, asJSON))
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	return cmd
}

// clusterDisplay returns what shows a run on a cluster: a table that is redrawn on a terminal, lines elsewhere.
func clusterDisplay(w io.Writer, asJSON bool) func(progress.Run) {
	if asJSON {
		return func(p progress.Run) { _ = jsonLine(w, progress.NewStatusJSON(p)) }
	}
	if file, ok := w.(*os.File); ok && term.IsTerminal(int(file.Fd())) && os.Getenv("TERM") != "dumb" {
		return progress.NewLive(file, terminalSize(file)).Update
	}
	return progress.NewLines(w).Update
}

// workersEvery is how often a watched cluster is asked for its workers.
const workersEvery = 2 * time.Second

// follow shows a run until it ends. It is an error if the run failed.
func (c *command) follow(ctx context.Context, conn *client.Client, run transport.RunID, show func(progress.Run)) error {
	var mu sync.Mutex // guards workers and rows
	var workers []transport.WorkerSummary
	var rows []transport.HeldRows
	asking, stop := context.WithCancel(ctx)
	var asker sync.WaitGroup
	defer asker.Wait()
	defer stop()
	asker.Go(func() {
		for {
			if list, err := conn.Workers(asking); err == nil {
				mu.Lock()
				workers = list
				mu.Unlock()
			}
			if list, err := conn.Holdings(asking, run); err == nil {
				mu.Lock()
				rows = list
				mu.Unlock()
			}
			select {
			case <-asking.Done():
				return
			case <-time.After(workersEvery):
			}
		}
	})
	last, err := conn.Watch(ctx, run, func(s *transport.RunStatus) {
		mu.Lock()
		defer mu.Unlock()
		show(progress.Run{Progress: local.Progress{Status: s}, Workers: workers, Rows: rows})
	})
	switch {
	case unread(err):
		return err
	case errors.Is(err, errInterrupted):
		return fmt.Errorf("%w: run %s continues; to follow it: %s watch %s", errInterrupted, run, c.Name, run)
	case err != nil:
		return err
	case last.State == transport.Failed:
		return fmt.Errorf("run %s failed: %s", run, last.Error)
	}
	return nil
}
