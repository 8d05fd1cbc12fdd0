package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/remote"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// submitFlags are the flags of drey submit, in addition to those of drey run.
type submitFlags struct {
	cluster clusterFlags
	run     *runFlags
	name    string
	terms   plan.ClusterOptions
}

func (s *submitFlags) add(f *pflag.FlagSet, p *Program) {
	s.terms = plan.DefaultClusterOptions()
	s.cluster.add(f)
	f.StringVar(&s.name, "name", "", "display name of the run (default: the model's name)")
	f.DurationVar(&s.terms.Lease, "lease", s.terms.Lease, "`time` without a heartbeat after which a worker's packs are reassigned")
	f.Var(&choiceFlag{(*string)(&s.terms.Priority), []string{string(store.Low), string(store.Normal), string(store.High)}}, "priority", "share of the workers; each level gets four times the time of the one below")
	addDeadline(f, &s.terms)
	f.StringVar(&s.terms.Folder, "shared-folder", "", "`directory` that all workers can read, for data that do not fit in memory (default: the cluster stores them)")
	s.run.addModel(f, p)
	s.run.addStop(f)
	f.Lookup("batch").Usage = "chains per pack, the unit that a worker runs " +
		"(default: 1, more with over 64 chains; at least 8 on XLA)"
}

// deadlineFlag names the flag that limits how long pooled warmup waits.
const deadlineFlag = "warmup-deadline"

func addDeadline(f *pflag.FlagSet, t *plan.ClusterOptions) {
	f.DurationVar(&t.Deadline, deadlineFlag, 0, "maximum `time` that pooled warmup waits for slow packs, except in its last windows; the run is then not bitwise reproducible (default: no limit)")
}

// deadlineRange validates --warmup-deadline.
func deadlineRange(r *runFlags, t plan.ClusterOptions) error {
	if least, most := time.Second, 24*time.Hour; r.flags.Changed(deadlineFlag) && (t.Deadline < least || t.Deadline > most) {
		return usage("%s: --%s %v: want %v to %v", r.command, deadlineFlag, t.Deadline, least, most)
	}
	return nil
}

// ranges validates the name and the durations.
func (s *submitFlags) ranges() error {
	var problems []error
	if strings.ContainsFunc(s.name, func(c rune) bool { return !unicode.IsPrint(c) }) || len(s.name) > transport.MaxName {
		problems = append(problems, usage("submit: --name %.80q: want printable characters, at most %d bytes of them", s.name, transport.MaxName))
	}
	if least, most := time.Second, time.Hour; s.terms.Lease < least || s.terms.Lease > most {
		problems = append(problems, usage("submit: --lease %v: want %v to %v", s.terms.Lease, least, most))
	}
	return errors.Join(append(problems, deadlineRange(s.run, s.terms))...)
}

func (c *command) submit() *cobra.Command {
	flags := &submitFlags{run: &runFlags{command: "submit"}, cluster: *c.cluster()}
	cmd := &cobra.Command{
		Use: c.useLine("submit"), Short: "Submit a run to a cluster and print its ID", Args: arguments("MODEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			m, err := c.find(args[0])
			if err != nil {
				return err
			}
			return c.submitModel(cmd.Context(), m, flags)
		},
	}
	if !c.BuiltIn {
		cmd.Args = arguments()
		cmd.RunE = func(cmd *cobra.Command, _ []string) error { return c.submitModel(cmd.Context(), &c.Models[0], flags) }
	}
	flags.add(cmd.Flags(), c.Program)
	return cmd
}

func (c *command) submitModel(ctx context.Context, m *Model, flags *submitFlags) (err error) {
	if err := errors.Join(flags.ranges(), flags.run.resolve()); err != nil {
		return err
	}
	if err := flags.run.data.downloadDataSet(ctx, &flags.cluster); err != nil {
		return err
	}
	if flags.terms.Folder != "" {
		if flags.terms.Folder, err = filepath.Abs(flags.terms.Folder); err != nil {
			return err
		}
	}
	model, err := c.bindModel(m, flags.run.inputs(), flags.run.output)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, model.Rows.Close()) }()
	cfg, err := flags.run.warmStart(flags.run.configFor(m), model)
	if err != nil {
		return err
	}
	if cfg.Seed == nil {
		if cfg.Seed, err = plan.DrawSeed(); err != nil {
			return err
		}
	}
	model.Notice = c.note
	return flags.cluster.connect(ctx, func(conn *client.Client) error {
		defer c.busy(flags.run.output, "submitting the run")()
		name := flags.name
		if name == "" {
			name = m.Name
		}
		id, _, err := submitRun(ctx, conn, cfg, model, flags.terms, name)
		if err != nil {
			return clusterError(err)
		}
		if _, err = fmt.Fprintln(c.Out, id); err != nil {
			return err
		}
		if s, err := conn.Status(ctx, id); err == nil && s.Notice != "" { // says what the run is waiting for
			_, _ = fmt.Fprintf(c.Err, "%s: %s\n", id, s.Notice)
		}
		return nil
	})
}

// submitRun is remote.Submit, with errors that name the flags.
func submitRun(
	ctx context.Context, conn *client.Client, cfg plan.Config, m plan.Model, terms plan.ClusterOptions, name string,
) (transport.RunID, *plan.Plan, error) {
	id, p, err := remote.Submit(ctx, conn, remote.Submission{Name: name, Config: cfg, Model: m, Terms: terms})
	if errors.Is(err, plan.ErrNoBarrier) {
		err = usage("--%s %v: %w", deadlineFlag, terms.Deadline, err)
	}
	return id, p, err
}
