package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/system/cachedir"
	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// dataSets is drey data.
func (c *command) dataSets() *cobra.Command {
	cmd := &cobra.Command{
		Use: "data", Short: "Manage data sets that are shared on a cluster", Args: c.unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(c.putData(), c.listData(), c.dropData())
	return cmd
}

func (c *command) putData() *cobra.Command {
	f, name := c.cluster(), ""
	cmd := &cobra.Command{
		Use: "put FILE [flags]", Short: "Upload a file, directory or pattern, for --data " + dataSetPrefix + "NAME", Args: arguments("FILE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			paths, err := datafile.Files(args[0])
			if err != nil {
				return usage("data put: %w", err)
			}
			if name == "" {
				name = dataSetName(args[0])
			}
			if !transport.IsToken(name) {
				return usage("data put: --name %q: want 1 to %d letters, digits, - and _", name, transport.MaxToken)
			}
			return f.connect(cmd.Context(), func(conn *client.Client) error {
				defer c.busy(outputFlags{}, "storing the data")()
				if err := conn.PutData(cmd.Context(), name, paths); err != nil {
					return clusterError(err)
				}
				_, err := fmt.Fprintln(c.Out, name)
				return err
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringVar(&name, "name", "", "name of the data set (default: the file's name)")
	f.add(cmd.Flags())
	return cmd
}

// dataSetName derives a data set's name from a path: the base name up to the first dot, with - for invalid characters.
func dataSetName(path string) string {
	base, _, _ := strings.Cut(filepath.Base(path), ".")
	return strings.Trim(strings.Map(func(r rune) rune {
		if transport.IsToken(string(r)) {
			return r
		}
		return '-'
	}, base), "-")
}

func (c *command) listData() *cobra.Command {
	f, asJSON := c.cluster(), false
	cmd := &cobra.Command{
		Use: "ls [flags]", Short: "List the data sets", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.connect(cmd.Context(), func(conn *client.Client) error {
				sets, err := conn.DataSets(cmd.Context())
				if err != nil {
					return clusterError(err)
				}
				if asJSON {
					return jsonSets(c.Out, sets)
				}
				if len(sets) == 0 {
					_, err := fmt.Fprintf(c.Out, "the cluster has no data sets: %s data put FILE stores one\n", c.Name)
					return err
				}
				return listSets(c.Out, sets, lineLength(c.Out))
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	return cmd
}

// dataSetLine is a data set as drey data ls --json prints it.
type dataSetLine struct {
	Data  transport.RunID `json:"data"`
	Files uint32          `json:"files"`
	Bytes uint64          `json:"bytes"`
	Put   string          `json:"put"`
}

func jsonSets(w io.Writer, sets []transport.DataSet) error {
	for _, s := range sets {
		if err := jsonLine(w, dataSetLine{s.Name, s.Files, s.Bytes, time.Unix(0, s.Time).UTC().Format(time.RFC3339)}); err != nil {
			return err
		}
	}
	return nil
}

func listSets(w io.Writer, sets []transport.DataSet, most int) error {
	columns := []column{{name: "data"}, {name: "files", right: true}, {name: "size", right: true}, {name: "age", right: true}}
	for _, s := range sets {
		for k, cell := range []string{string(s.Name), strconv.Itoa(int(s.Files)), phrase.Bytes(s.Bytes), age(time.Since(time.Unix(0, s.Time)))} {
			columns[k].cells = append(columns[k].cells, cell)
		}
	}
	return printTable(w, columns, most)
}

func (c *command) dropData() *cobra.Command {
	f, yes := c.cluster(), false
	cmd := &cobra.Command{
		Use: "rm NAME [flags]", Short: "Remove a data set, after confirmation; its runs are kept", Args: arguments("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.connect(cmd.Context(), func(conn *client.Client) error {
				if !yes {
					if err := c.confirmDrop(cmd.Context(), conn, args[0]); err != nil {
						return err
					}
				}
				return clusterError(conn.DropData(cmd.Context(), args[0]))
			})
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

// confirmDrop asks whether to remove a data set, which must exist.
func (c *command) confirmDrop(ctx context.Context, conn *client.Client, name string) error {
	sets, err := conn.DataSets(ctx)
	if err != nil {
		return clusterError(err)
	}
	k := slices.IndexFunc(sets, func(s transport.DataSet) bool { return string(s.Name) == name })
	switch {
	case k < 0:
		return usage("the cluster has no data set %s (%s data ls lists them)", name, c.Name)
	case !terminal(os.Stdin):
		return usage("data rm: cannot ask for confirmation without a terminal: --yes removes without asking")
	}
	return ask(os.Stdin, c.Err, fmt.Sprintf("Permanently remove the data set %s (%s)?", name, phrase.Bytes(sets[k].Bytes)), errNotRemoved)
}

// dataSetPrefix marks a value of --data as a data set on the cluster.
const dataSetPrefix = "cluster:"

// downloadDataSet downloads the data set that --data names, if any, into the user's cache directory.
func (d *dataFile) downloadDataSet(ctx context.Context, f *clusterFlags) error {
	name, ok := strings.CutPrefix(d.path, dataSetPrefix)
	if !ok {
		return nil
	}
	cache, err := cachedir.Path("data")
	if err != nil {
		return fmt.Errorf("cache directory for the data set %s: %w", name, err)
	}
	return f.connect(ctx, func(conn *client.Client) error {
		dir, err := conn.GetData(ctx, name, cache)
		if err != nil {
			return clusterError(err)
		}
		d.path = dir
		if files, err := desktop.ReadDir(dir); err == nil && len(files) == 1 {
			d.path = filepath.Join(dir, files[0].Name())
		}
		return nil
	})
}
