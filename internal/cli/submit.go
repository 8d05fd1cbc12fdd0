package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// submitFlags are the flags of drey submit beside those of drey run.
type submitFlags struct {
	cluster clusterFlags
	run     *runFlags
	name    string
	terms   plan.Terms
}

func (s *submitFlags) add(f *pflag.FlagSet, p *Program) {
	s.terms = plan.DefaultTerms()
	s.cluster.add(f)
	f.StringVar(&s.name, "name", "", "display name of the run (default: the model's name)")
	f.DurationVar(&s.terms.Lease, "lease", s.terms.Lease, "`time` without a heartbeat after which a worker's packs are reassigned")
	f.Var(&choice{(*string)(&s.terms.Priority), []string{string(store.Low), string(store.Normal), string(store.High)}}, "priority", "share of the workers; each level gets four times the time of the one below")
	addDeadline(f, &s.terms)
	f.StringVar(&s.terms.Folder, "shared-folder", "", "`directory` that all workers can read, for data that do not fit in memory (default: the cluster stores them)")
	s.run.addModel(f, p)
	s.run.addStop(f)
	f.Lookup("batch").Usage = "chains per pack, the unit that a worker runs " +
		"(default: 1, more with over 64 chains; at least 8 on XLA)"
}

// deadlineFlag is the name of the flag that lets the clock have a say in warmup.
const deadlineFlag = "warmup-deadline"

func addDeadline(f *pflag.FlagSet, t *plan.Terms) {
	f.DurationVar(&t.Deadline, deadlineFlag, 0, "maximum `time` that pooled warmup waits for slow packs, except in its last windows; the run is then not bitwise reproducible (default: no limit)")
}

// deadlineRange checks that flag of a command.
func deadlineRange(r *runFlags, t plan.Terms) error {
	if least, most := time.Second, 24*time.Hour; r.flags.Changed(deadlineFlag) && (t.Deadline < least || t.Deadline > most) {
		return usage("%s: --%s %v: want %v to %v", r.command, deadlineFlag, t.Deadline, least, most)
	}
	return nil
}

// ranges checks the name and times.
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
	if err := errors.Join(flags.ranges(), flags.run.finish()); err != nil {
		return err
	}
	if err := flags.run.data.fetchSet(ctx, &flags.cluster); err != nil {
		return err
	}
	if flags.terms.Folder != "" {
		if flags.terms.Folder, err = filepath.Abs(flags.terms.Folder); err != nil {
			return err
		}
	}
	model, err := c.bound(m, flags.run.inputs(), flags.run.output)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, model.Rows.Close()) }()
	cfg, err := flags.run.liking(flags.run.of(m), model)
	if err != nil {
		return err
	}
	if cfg.Seed == nil {
		if cfg.Seed, err = plan.DrawSeed(); err != nil {
			return err
		}
	}
	model.Notice = c.note
	return flags.cluster.with(ctx, func(conn *client.Client) error {
		defer c.busy(flags.run.output, "submitting the run")()
		name := flags.name
		if name == "" {
			name = m.Name
		}
		id, _, err := begin(ctx, conn, cfg, model, flags.terms, name)
		if err != nil {
			return clusterError(err)
		}
		if _, err = fmt.Fprintln(c.Out, id); err != nil {
			return err
		}
		if s, err := conn.Status(ctx, id); err == nil && s.Notice != "" { // the run waits for what would help
			_, _ = fmt.Fprintf(c.Err, "%s: %s\n", id, s.Notice)
		}
		return nil
	})
}

// submitter returns who submits a run, as the others who share the cluster know them: USER@HOST, or what there is of it.
func submitter() string {
	name, host := "", ""
	if u, err := user.Current(); err == nil {
		name = u.Username[strings.LastIndex(u.Username, `\`)+1:] // Windows has the domain before it
	}
	if h, err := os.Hostname(); err == nil {
		host, _, _ = strings.Cut(h, ".")
	}
	return strings.Trim(name+"@"+host, "@")
}

// begin puts what a run needs onto a cluster, and submits it. It also returns the run's plan.
func begin(ctx context.Context, conn *client.Client, cfg plan.Config, m plan.Model, terms plan.Terms, name string) (transport.RunID, *plan.Plan, error) {
	if cfg.Engine == engines.Auto && cfg.Batch == 0 {
		workers, err := conn.Workers(ctx)
		if err != nil {
			return "", nil, err
		}
		terms.Lanes = slices.ContainsFunc(workers, onXLA)
	}
	terms.By = submitter()
	p, err := plan.New(cfg.OnCluster(terms), m)
	if err != nil {
		return "", nil, err
	}
	j, manifest, err := p.ForCluster(cfg, terms)
	if errors.Is(err, plan.ErrNoBarrier) {
		return "", nil, usage("--%s %v: %w", deadlineFlag, terms.Deadline, err)
	}
	if err != nil {
		return "", nil, err
	}
	if err := conn.Ready(ctx); err != nil {
		return "", nil, err
	}
	id, err := handIn(ctx, conn, j, manifest, name, cfg.MaxTime)
	return id, p, err
}

func onXLA(w transport.WorkerSummary) bool { return strings.HasPrefix(w.Class, engines.XLA+":") }

// handIn stores a job at the cluster, and submits its run.
func handIn(ctx context.Context, conn *client.Client, j *job.Job, manifest *transport.Manifest, name string, maxTime time.Duration) (transport.RunID, error) {
	for again := false; ; again = true {
		if err := j.Put(ctx, conn.Put(), manifest); err != nil {
			return "", err
		}
		id, err := conn.Submit(ctx, manifest, name, plan.Millis(maxTime))
		if err == nil || again || transport.KindOf(err) != transport.NotFound {
			return id, err
		} // else what it shared with a run went with that just now
	}
}
