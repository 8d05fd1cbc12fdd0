package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// submitFlags are the flags of drey submit, in addition to those of drey run.
type submitFlags struct {
	cluster    clusterFlags
	run        *runFlags
	name       string
	terms      dispatch.ClusterOptions
	attachment remote.Attachment
}

func (s *submitFlags) add(f *pflag.FlagSet, p *Program) {
	s.terms = dispatch.DefaultClusterOptions()
	s.terms.Detached = true
	s.cluster.add(f)
	f.StringVar(&s.name, "name", "", "display name of the run (default: the model's name)")
	f.BoolVar(&s.attachment.Detach, "detach", false, "return once the request is stored, without waiting for its plan")
	addAttachment(f, &s.attachment)
	f.DurationVar(&s.terms.Lease, "lease", s.terms.Lease, "`time` without a heartbeat after which a worker's packs are reassigned")
	f.Var(&choiceFlag{(*string)(&s.terms.Priority), []string{string(store.Low), string(store.Normal), string(store.High)}}, "priority", "share of the workers; each level gets four times the time of the one below")
	if !s.run.fits() {
		addDeadline(f, &s.terms)
	}
	addMaxWait(f, &s.terms)
	f.StringVar(&s.terms.Folder, "shared-folder", "", "`directory` that all workers can read, for data that do not fit in memory (default: the cluster stores them)")
	f.BoolVar(&s.run.each, eachFlag, false, "submit a run for each file matching --data 'shops/*.csv', and print each ID with its file")
	s.run.addModel(f, p)
	if s.run.fits() {
		addMaxTime(f, &s.run.config.MaxTime)
		return
	}
	s.run.addStop(f)
	f.BoolVar(&s.terms.MixEngines, "mix-engines", false, "run on the cluster's CPU, GPU and TPU workers together; the run is then not bitwise reproducible (default: on workers like the first)")
	f.Lookup("batch").Usage = "chains per pack, the unit that a worker runs " +
		"(default: 1, more with over 64 chains; at least 8 on XLA)"
}

// deadlineFlag names the flag that limits how long pooled warmup waits.
const deadlineFlag = "warmup-deadline"

func addDeadline(f *pflag.FlagSet, t *dispatch.ClusterOptions) {
	f.DurationVar(&t.Deadline, deadlineFlag, 0, "maximum `time` that pooled warmup waits for slow packs, except in its last windows; the run is then not bitwise reproducible (default: no limit)")
}

// deadlineRange validates --warmup-deadline.
func deadlineRange(r *runFlags, t dispatch.ClusterOptions) error {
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
	return errors.Join(append(problems, deadlineRange(s.run, s.terms), maxWaitRange(s.run, s.terms), attachmentRange(s.run, s.attachment))...)
}

const submitCommand = "submit"

// submit returns drey submit. Fits have other flags, and so a subcommand.
func (c *command) submit() *cobra.Command {
	cmd := c.submitAs(submitCommand, "Submit a run to a cluster and print its ID")
	cmd.Example = fmt.Sprintf("  %s submit %s   submit a fit instead of an MCMC run", c.Name, c.useLine(fitCommand))
	cmd.AddCommand(c.submitAs(fitCommand, "Submit a fit to a cluster and print its ID"))
	return cmd
}

func (c *command) submitAs(name, short string) *cobra.Command {
	flags := &submitFlags{run: &runFlags{command: name}, cluster: *c.cluster()}
	cmd := c.modelCommand(name, short, func(ctx context.Context, m *Model) error { return c.submitModel(ctx, m, flags) })
	flags.add(cmd.Flags(), c.Program)
	return cmd
}

func (c *command) submitModel(ctx context.Context, m *Model, flags *submitFlags) (err error) {
	if err := errors.Join(flags.ranges(), flags.run.resolve()); err != nil {
		return err
	}
	if objectstore.IsURL(flags.terms.Folder) {
		return usage("submit: --shared-folder takes a directory: workers read object storage without it, if --data is there")
	}
	if flags.terms.Folder != "" {
		if flags.terms.Folder, err = filepath.Abs(flags.terms.Folder); err != nil {
			return err
		}
	}
	seed, err := seedOf(flags.run)
	if err != nil {
		return err
	}
	order := clusterOrder{name: cmp.Or(flags.name, m.Name), seed: seed, terms: flags.terms, attachment: flags.attachment, notice: c.note}
	if os.Getenv(untilEOFVariable) == "" { // a parent program shows its own message
		order.stage = c.display(flags.run.output).stage
	} else if jsonMessages() {
		order.stage, order.stored = c.events().Stage, c.events().Submitted
	}
	if flags.run.each {
		return c.submitEach(ctx, m, flags, order)
	}
	if err := flags.run.data.downloadDataSet(ctx, &flags.cluster); err != nil {
		return err
	}
	return flags.cluster.connect(ctx, func(conn *client.Client) error {
		placed, err := c.place(ctx, conn, m, flags.run, order)
		if err = errors.Join(err, placed.Close()); err != nil {
			return err
		}
		id := placed.Run
		if _, err = fmt.Fprintln(c.Out, id); err != nil {
			return err
		}
		s, err := c.checkSubmitted(ctx, conn, placed)
		if err == nil && s.Notice != "" { // says what the run is waiting for
			_, _ = fmt.Fprintf(c.Err, "%s: %s\n", id, s.Notice)
		}
		return err
	})
}

// checkSubmitted warns of the findings of a run that has been placed, and returns its status. It returns an error if the run
// has ended without a result, unless that is a new run's failure: the exit status would then depend on a race.
func (c *command) checkSubmitted(ctx context.Context, conn *client.Client, placed *remote.Placed) (*transport.RunStatus, error) {
	id := placed.Run
	s, err := conn.Status(ctx, id)
	switch {
	case err != nil && placed.Existed:
		return nil, fmt.Errorf("run %s has this key, but its state is unknown: %w", id, err)
	case err != nil: // the cluster has the run, and a retry would start another
		return &transport.RunStatus{}, nil
	}
	c.warnOfFindings(s)
	if err := remote.Expired(s); err != nil || !placed.Existed {
		return s, err
	}
	switch {
	case s.State == transport.Failed:
		return s, fmt.Errorf("run %s failed: %s\nto try again: %s resume %[1]s; to free its key: %[3]s rm %[1]s", id, s.Error, c.Name)
	case s.State == transport.Stopped && s.Committed == 0:
		return s, c.stoppedWithoutDraws(id)
	}
	return s, nil
}

// warnOfFindings reports what is wrong with a run that has just been submitted, such as a mode that its plan has found.
func (c *command) warnOfFindings(s *transport.RunStatus) {
	for _, r := range progress.LastingReasons(verdict.OfStatus(s)) {
		c.note(fmt.Sprintf("Warning: %s: %s", s.Run, progress.Explain(r)))
	}
}

// submitEach implements drey submit --each. If a file can't be submitted, the others still are.
func (c *command) submitEach(ctx context.Context, m *Model, flags *submitFlags, common clusterOrder) error {
	files, err := matchingFiles(flags.run)
	if err != nil {
		return err
	}
	return flags.cluster.connect(ctx, func(conn *client.Client) error {
		if err := conn.MaySubmit(ctx); err != nil {
			return clusterError(err)
		}
		var problems []error
		for _, file := range files {
			flags.run.data.path = file
			order := common
			order.name += "-" + dataSetName(file)
			order.attachment.Key = keyOfFile(common.attachment.Key, file)
			placed, err := c.place(ctx, conn, m, flags.run, order)
			if err = errors.Join(err, placed.Close()); err == nil {
				_, err = fmt.Fprintf(c.Out, "%s\t%s\n", placed.Run, file)
				if _, ended := c.checkSubmitted(ctx, conn, placed); ended != nil {
					problems = append(problems, fmt.Errorf("%s: %w", file, ended))
				}
			}
			if err != nil && (ctx.Err() != nil || transport.KindOf(err) == transport.Refused) { // the other files would fail too
				return errors.Join(append(problems, err)...)
			} else if err != nil {
				problems = append(problems, fmt.Errorf("%s was not submitted: %s", file, err.Error()))
			}
		}
		return errors.Join(problems...)
	})
}
