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
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
)

// Slurm is what a cluster has of workers that Slurm finds nodes for. They are tasks of arrays.
type Slurm struct {
	Jobs  []string `json:"jobs"`
	Flags []string `json:"flags"` // of sbatch, which the user gives

	Crew
}

// idleTime is how long Slurm's workers may have nothing to do until they leave their nodes to others.
const idleTime = 15 * time.Minute

// taskCores is how many cores a worker has where the user's flags say nothing.
const taskCores = 4

// Tasks says what the user wants of Slurm's workers. What is not said is as it was.
type Tasks struct {
	Crew    Crew
	Flags   []string // of sbatch; nil: not said
	Address string   // by which nodes reach this machine
	Program string   // drey on this machine
	Version string   // as drey version says it
}

// UpSlurm has the cluster run: its coordinator here, workers as tasks of Slurm. Those that are there or wait for a node are left as they are, unless they are to be
// others.
func (c *Cluster) UpSlurm(ctx context.Context, want Tasks, daemon func(args ...string) *exec.Cmd) error {
	if _, err := exec.LookPath("sbatch"); err != nil {
		return errors.New("there is no sbatch on this computer: call this where you submit Slurm's jobs")
	}
	if err := c.makeFolder(); err != nil {
		return err
	}
	unlock, err := c.alone()
	if err != nil {
		return err
	}
	defer unlock()
	was, before, local := Slurm{}, *c, Crew{Workers: len(c.Workers)}
	if c.Slurm != nil {
		was = *c.Slurm
	}
	if err := c.beReached(want); err != nil {
		return err
	}
	if _, err := c.coordinate(ctx, daemon); err != nil {
		return err
	}
	if local.Workers > 0 {
		if _, err := c.employ(ctx, local, daemon); err != nil {
			return err
		}
	}
	now := was
	now.Crew = was.or(want.Crew)
	if want.Flags != nil {
		now.Flags = want.Flags
	}
	if c.Version != before.Version || c.URL != before.URL || now.Engine != was.Engine || now.Workers < was.Workers || !slices.Equal(now.Flags, was.Flags) {
		if err := was.cancel(ctx); err != nil {
			return err
		}
		now.Jobs = nil
	}
	c.Slurm = &now
	return errors.Join(c.queue(ctx, want.Program, daemon), c.save())
}

// beReached sees to credentials with the machine's address, and ends processes that have others or are of another version.
func (c *Cluster) beReached(want Tasks) error {
	address := cmp.Or(want.Address, c.Address)
	if address == "" {
		var err error
		if address, err = os.Hostname(); err != nil {
			return fmt.Errorf("the name of this machine: %w; --address gives it", err)
		}
	}
	if c.Version != want.Version || address != c.Address {
		if err := c.end(); err != nil {
			return err
		}
	}
	if address != c.Address {
		if err := os.RemoveAll(c.path(certsDir)); err != nil {
			return err
		}
	}
	c.Called, c.Version, c.Address = time.Now(), want.Version, address
	return c.certify()
}

// queue submits as many tasks as are missing.
func (c *Cluster) queue(ctx context.Context, program string, daemon func(args ...string) *exec.Cmd) error {
	s := c.Slurm
	working, waiting, err := s.Count(ctx)
	missing := s.Workers - working - waiting
	if err != nil || missing <= 0 {
		return err
	}
	own, err := c.keepProgram(program)
	if err != nil {
		return err
	}
	script := c.path("task.sh")
	text := "#!/bin/sh\nexport GOMAXPROCS=\"${SLURM_CPUS_PER_TASK:-1}\"\nexec \"$@\"\n"
	if err := os.WriteFile(script, []byte(text), 0o700); err != nil {
		return err
	}
	worker := daemon("worker", "--cluster", c.URL, "--certs", c.credentials(auth.Worker), "--engine", cmp.Or(s.Engine, "auto"), "--idle", idleTime.String())
	args := []string{
		"--parsable", "--job-name=drey-" + c.Name(), "--array=1-" + strconv.Itoa(missing), "--cpus-per-task=" + strconv.Itoa(taskCores),
		"--signal=B:TERM@60", "--chdir=" + c.dir, "--output=" + c.path("task-%A_%a.log"),
	}
	args = append(append(args, s.Flags...), script, own)
	cmd := exec.CommandContext(ctx, "sbatch", append(args, worker.Args[1:]...)...)
	cmd.Env = worker.Env
	out, err := output(cmd)
	if err != nil {
		return err
	}
	job, _, _ := strings.Cut(out, ";") // the cluster's name may follow
	s.Jobs = append(s.Jobs, job)
	return nil
}

// keepProgram copies drey to the cluster's folder, which nodes see, unless it is there, and returns its place.
func (c *Cluster) keepProgram(program string) (string, error) {
	own := c.path(programFile)
	is, err := os.Stat(program)
	if err != nil {
		return "", err
	}
	if has, err := os.Stat(own); err == nil && has.Size() == is.Size() && has.ModTime().Equal(is.ModTime()) {
		return own, nil
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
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
	return own, err
}

// output returns what a command of Slurm's prints. Its error is the command's own.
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

// Count returns how many workers have a node, and how many wait for one.
func (s *Slurm) Count(ctx context.Context) (working, waiting int, err error) {
	if len(s.Jobs) == 0 {
		return 0, 0, nil
	}
	// All of the user's, for Slurm doesn't know jobs any more that ended some minutes ago, and refuses to tell of others then.
	out, err := output(exec.CommandContext(ctx, "squeue", "--user="+strconv.Itoa(os.Getuid()), "--noheader", "--array", "--format=%F %T"))
	for line := range strings.Lines(out) {
		job, state, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !slices.Contains(s.Jobs, job) {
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

// cancel ends all tasks. Workers hand over what they have.
func (s *Slurm) cancel(ctx context.Context) error {
	working, waiting, err := s.Count(ctx)
	if err != nil || working+waiting == 0 {
		return err
	}
	_, err = output(exec.CommandContext(ctx, "scancel", append([]string{"--quiet"}, s.Jobs...)...))
	return err
}

// Cancel ends the workers that Slurm has, if there are any.
func (c *Cluster) Cancel(ctx context.Context) error {
	if c.Slurm == nil {
		return nil
	}
	return c.Slurm.cancel(ctx)
}
