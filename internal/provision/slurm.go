package provision

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// Slurm describes a cluster's workers that run as tasks of Slurm array jobs.
type Slurm struct {
	Jobs  []string `json:"jobs"`
	Flags []string `json:"flags"` // the user's sbatch flags

	Crew
}

// slurmIdleTime is how long a Slurm worker may be idle before it gives up its node.
const slurmIdleTime = 15 * time.Minute

// taskCores is the number of cores per worker unless the user's flags say otherwise.
const taskCores = 4

// Tasks is the desired state of a cluster's Slurm workers. Zero fields keep their previous values.
type Tasks struct {
	Crew    Crew
	Flags   []string // sbatch flags; nil keeps the previous ones
	Address string   // how the nodes reach this machine
	Port    int      // at which they do
	Program string   // path of drey on this machine
	Version string   // as printed by drey version
}

// UpSlurm starts a cluster with its coordinator here and its workers as Slurm tasks. Running and pending tasks are left
// alone unless their settings have changed.
func (c *Cluster) UpSlurm(ctx context.Context, want Tasks, daemon func(args ...string) *exec.Cmd) error {
	if _, err := exec.LookPath("sbatch"); err != nil {
		return errors.New("there is no sbatch on this computer: call this where you submit Slurm's jobs")
	}
	if err := c.makeFolder(); err != nil {
		return err
	}
	unlock, err := c.lockAndReload()
	if err != nil {
		return err
	}
	defer unlock()
	c.Slurm = cmp.Or(c.Slurm, &Slurm{})
	was, before := *c.Slurm, *c
	if err := c.ensureSlurmCoordinator(ctx, want, daemon); err != nil {
		return err
	}
	now := was
	now.Crew = was.or(want.Crew)
	if want.Flags != nil {
		now.Flags = want.Flags
	}
	if c.Version != before.Version || c.URL != before.URL || now.Engine != was.Engine || now.Workers < was.Workers || !slices.Equal(now.Flags, was.Flags) {
		if err := errors.Join(was.cancel(ctx), removeAll(c.expired())); err != nil {
			return err
		}
		now.Jobs = nil
	}
	c.Slurm = &now
	return errors.Join(c.submitTasks(ctx, want.Program, daemon), c.save())
}

// ensureSlurmCoordinator starts the coordinator and any local workers. A coordinator that runs on another login node is
// left there, if it suits.
func (c *Cluster) ensureSlurmCoordinator(ctx context.Context, want Tasks, daemon func(args ...string) *exec.Cmd) error {
	switch other := c.otherMachine(); {
	case other == nil, other.silent && want.Address != "" && want.Address != c.Address:
	case !other.silent && c.Address != "" && c.Version == want.Version && cmp.Or(want.Address, c.Address) == c.Address && cmp.Or(want.Port, c.Port) == c.Port:
		c.Called = time.Now()
		return nil
	default:
		return other.refuse(c)
	}
	local := Crew{Workers: len(c.Workers)}
	if err := c.ensureReachable(want); err != nil {
		return err
	}
	if _, err := c.ensureCoordinator(ctx, daemon); err != nil || local.Workers == 0 {
		return err
	}
	_, err := c.ensureWorkers(ctx, local, daemon)
	return err
}

// ensureReachable issues credentials for this machine's address, and stops processes with other credentials, another
// port or another version.
func (c *Cluster) ensureReachable(want Tasks) error {
	address, port := cmp.Or(want.Address, c.Address), cmp.Or(want.Port, c.Port)
	if c.startedElsewhere() { // the old address is that machine's
		address = want.Address
	}
	if address == "" {
		var err error
		if address, err = os.Hostname(); err != nil {
			return fmt.Errorf("the name of this machine: %w; --address gives it", err)
		}
	}
	// A coordinator without a Machine is from before workers were resubmitted, though its version may be the same.
	if c.Version != want.Version || address != c.Address || port != c.Port || c.Machine == "" {
		if err := c.stopAll(); err != nil {
			return err
		}
	}
	if address != c.Address {
		if err := os.RemoveAll(c.path(certsDir)); err != nil {
			return err
		}
	}
	c.Called, c.Version, c.Address, c.Port = time.Now(), want.Version, address, port
	return c.ensureCredentials()
}

// submitTasks submits the missing tasks.
func (c *Cluster) submitTasks(ctx context.Context, program string, daemon func(args ...string) *exec.Cmd) error {
	s := c.Slurm
	working, waiting, err := s.Count(ctx)
	missing := s.Workers - working - waiting
	if err != nil || missing <= 0 {
		return err
	}
	if err := c.installProgram(program); err != nil {
		return err
	}
	if err := c.sbatch(ctx, missing, daemon); err != nil {
		return err
	}
	expired := c.expired()
	return removeAll(expired[:min(missing, len(expired))])
}

// sbatch submits n tasks, and records their job.
func (c *Cluster) sbatch(ctx context.Context, n int, daemon func(args ...string) *exec.Cmd) error {
	s, script := c.Slurm, c.path("task.sh")
	if err := os.WriteFile(script, []byte(taskScript), 0o700); err != nil {
		return err
	}
	worker := daemon("worker", "--cluster", c.URL, "--certs", c.credentials(auth.Worker), "--engine", cmp.Or(s.Engine, "auto"), "--idle", slurmIdleTime.String())
	args := []string{
		"--parsable", "--job-name=drey-" + c.Name(), "--array=1-" + strconv.Itoa(n), "--cpus-per-task=" + strconv.Itoa(taskCores),
		"--signal=B:USR1@60", "--chdir=" + c.dir, "--output=" + c.path("task-%A_%a.log"),
	}
	args = append(append(args, s.Flags...), script, c.dir, c.path(programFile))
	cmd := exec.CommandContext(ctx, "sbatch", append(args, worker.Args[1:]...)...)
	cmd.Env = worker.Env
	out, err := output(cmd)
	if err != nil {
		return err
	}
	job := jobID(out)
	if job == "" {
		return fmt.Errorf("sbatch printed no job ID, but %q: if it has submitted a job, scancel --name=drey-%s cancels it", out, c.Name())
	}
	s.Jobs = append(s.Jobs, job)
	return nil
}

// jobLine matches the output of sbatch --parsable, ID[;CLUSTER], and that of a site's wrapper that drops the flag.
var jobLine = regexp.MustCompile(`(?m)^(?:Submitted batch job )?(\d+)(?:;\S+| on cluster \S+)?\s*$`)

// jobID returns the last job ID in sbatch's output, which may include a greeting, or "" if there is none.
func jobID(out string) string {
	all := jobLine.FindAllStringSubmatch(out, -1)
	if all == nil {
		return ""
	}
	return all[len(all)-1][1]
}

// jobIDs returns the IDs of the cluster's jobs. Earlier versions recorded them together with sbatch's greeting.
func (s *Slurm) jobIDs() (ids []string) {
	for _, recorded := range s.Jobs {
		if id := jobID(recorded); id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// installProgram copies drey, if it has changed, to the cluster's folder, which the nodes can see.
func (c *Cluster) installProgram(program string) error {
	own := c.path(programFile)
	is, err := os.Stat(program)
	if err != nil {
		return err
	}
	if has, err := os.Stat(own); err == nil && has.Size() == is.Size() && has.ModTime().Equal(is.ModTime()) {
		return nil
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text, err := os.ReadFile(program)
	if err == nil {
		err = os.WriteFile(own+".tmp", text, 0o700)
	}
	if err == nil {
		err = os.Chtimes(own+".tmp", is.ModTime(), is.ModTime())
	}
	if err == nil {
		err = os.Rename(own+".tmp", own)
	}
	return err
}

// output runs a command and returns what it prints. The error is the command's own.
func output(cmd *exec.Cmd) (string, error) {
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		name := filepath.Base(cmd.Path)
		return "", fmt.Errorf("%s: %s", name, strings.TrimPrefix(lastLine(said.String(), err), name+": "))
	}
	return strings.TrimSpace(string(out)), nil
}

// Count returns the numbers of running and pending workers.
func (s *Slurm) Count(ctx context.Context) (working, waiting int, err error) {
	jobs := s.jobIDs()
	if len(jobs) == 0 {
		return 0, 0, nil
	}
	// List all of the user's jobs: Slurm forgets jobs a few minutes after they end, and then rejects any query that
	// names one.
	out, err := output(exec.CommandContext(ctx, "squeue", "--user="+strconv.Itoa(os.Getuid()), "--noheader", "--array", "--format=%F %T"))
	for line := range strings.Lines(out) {
		job, state, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !slices.Contains(jobs, job) {
			continue
		}
		switch state {
		case "RUNNING":
			working++
		case "PENDING", "CONFIGURING", "SUSPENDED", "REQUEUED":
			waiting++
		}
	}
	return working, waiting, err
}

// cancel cancels all tasks. The workers drain first.
func (s *Slurm) cancel(ctx context.Context) error {
	working, waiting, err := s.Count(ctx)
	if err != nil || working+waiting == 0 {
		return err
	}
	_, err = output(exec.CommandContext(ctx, "scancel", append([]string{"--quiet"}, s.jobIDs()...)...))
	return err
}

// Cancel cancels the cluster's Slurm workers, if any.
func (c *Cluster) Cancel(ctx context.Context) error {
	if c.Slurm == nil {
		return nil
	}
	unlock, err := c.lockAndReload()
	if err != nil {
		return err
	}
	defer unlock()
	return errors.Join(c.Slurm.cancel(ctx), removeAll(c.expired()))
}
