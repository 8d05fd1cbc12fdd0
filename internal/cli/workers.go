package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

func (c *command) workers() *cobra.Command {
	f := c.cluster()
	asJSON := false
	cmd := &cobra.Command{
		Use: "workers [flags]", Short: "List the workers of a cluster", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.connect(cmd.Context(), func(conn *client.Client) error {
				workers, err := conn.Fleet(cmd.Context())
				if err != nil {
					return err
				}
				reducers := progress.Reducers(holdings(cmd.Context(), conn, workers))
				switch {
				case asJSON:
					for i := range workers {
						if err := jsonLine(c.Out, progress.NewWorkerJSON(&workers[i], reducers)); err != nil {
							return err
						}
					}
					return nil
				case len(workers) == 0 && f.autoscales():
					return say(c.Out, "the cluster has no workers: they start with the next run\n")
				case len(workers) == 0:
					_, err := fmt.Fprintf(c.Out, "the cluster has no workers: %s worker --cluster %s starts one\n", c.Name, natsclient.Redacted(f.address()))
					return err
				}
				return listWorkers(c.Out, workers, reducers, lineLength(c.Out))
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	return cmd
}

// holdings returns the shards of rows that workers hold for active runs, if some worker may be idle.
func holdings(ctx context.Context, conn *client.Client, workers []transport.WorkerSummary) (rows []transport.HeldRows) {
	if !slices.ContainsFunc(workers, func(w transport.WorkerSummary) bool { return w.Packs == 0 }) {
		return nil
	}
	runs, err := conn.Runs(ctx)
	for _, r := range runs {
		if err != nil {
			break
		}
		if !r.State.Ended() {
			var more []transport.HeldRows
			more, err = conn.Holdings(ctx, r.Run)
			rows = append(rows, more...)
		}
	}
	return rows
}

// listWorkers writes one line per worker, with the time since a lost or ended one was last seen. It then says which
// workers are slow or left out, and why.
func listWorkers(w io.Writer, workers []transport.WorkerSummary, reducers map[transport.PartyID]bool, most int) error {
	columns := []column{
		{name: "worker"}, {name: "state"}, {name: "packs", right: true}, {name: "slots", right: true}, {name: "leapfrogs/s", right: true, spare: 1},
		{name: "node", spare: 2}, {name: "host", spare: 3}, {name: "class", spare: 4},
	}
	const node = 5 // its column
	for i := range workers {
		x := &workers[i]
		state := progress.WorkerState(x, reducers)
		if x.Lost() {
			state += " " + age(time.Duration(x.SinceMillis)*time.Millisecond)
		}
		for k, cell := range []string{
			string(x.Worker), state, strconv.Itoa(int(x.Packs)), strconv.Itoa(int(x.Slots)), strconv.FormatFloat(x.LeapfrogRate, 'f', 0, 64),
			progress.Node(x), x.Host, x.Class,
		} {
			columns[k].cells = append(columns[k].cells, cell)
		}
	}
	if !slices.ContainsFunc(workers, func(w transport.WorkerSummary) bool { return w.Node != "" }) { // the hosts are the nodes
		columns = slices.Delete(columns, node, node+1)
	}
	if err := printTable(w, columns, most); err != nil {
		return err
	}
	for _, x := range workers {
		if x.Note != "" && !x.Lost() {
			if _, err := fmt.Fprintf(w, "%s is %s\n", x.Worker, x.Note); err != nil {
				return err
			}
		}
	}
	return nil
}
