package provision

import (
	"context"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// The default names of the clusters of each kind.
const (
	LocalName      = "local"
	SSHName        = "ssh"
	SlurmName      = "slurm"
	KubernetesName = "drey" // as in the Helm chart's documentation
)

// RestartCommand returns the command that restarts a cluster.
func (c *Cluster) RestartCommand() string {
	command, usual := "drey up local", LocalName
	if c.Kubernetes != nil {
		command, usual = "drey up k8s", KubernetesName
	} else if len(c.Hosts) > 0 {
		command, usual = "drey up ssh", SSHName
	} else if c.Slurm != nil {
		command, usual = "drey up slurm", SlurmName
	}
	if c.Name() == usual {
		return command
	}
	return command + " --name " + c.Name()
}

// Status returns a cluster's state and its number of workers, as drey up lists them, and any problems.
func (c *Cluster) Status(ctx context.Context) (state, workers string, problems error) {
	if c.Kubernetes != nil {
		return c.kubernetesStatus()
	}
	alive, wanted, led := c.Working(), len(c.Workers), c.Coordinator.Alive()
	other := c.otherMachine()
	if other != nil && (other.silent || c.Slurm == nil) { // its processes can't be counted from here
		return "on " + other.name, "?", nil
	}
	if len(c.Hosts) > 0 {
		var working []int
		working, led, problems = c.Crews(ctx)
		for i, h := range c.Hosts {
			alive, wanted = alive+working[i], wanted+h.Workers
		}
	}
	var tasks TaskCounts
	if c.Slurm != nil {
		var err error
		tasks, err = c.CountTasks(ctx)
		alive, wanted, problems = alive+tasks.Connected, wanted+c.Slurm.Workers, errors.Join(problems, err)
		if tasks.Connected < c.Slurm.Workers {
			problems = errors.Join(problems, c.connectionProblem())
		}
	}
	switch {
	case !led && other == nil:
		state = "ended"
	case tasks.Connecting > 0:
		state = "connecting"
	case tasks.Queued > 0:
		state = "queued"
	case alive < max(1, wanted):
		state = "lacks workers"
	default:
		state = "runs"
	}
	return state, fmt.Sprintf("%d/%d", alive, wanted), problems
}

func (c *Cluster) kubernetesStatus() (state, workers string, _ error) {
	coordinators, n, err := c.Count()
	switch {
	case err != nil:
		state = "unreachable"
	case coordinators == 0:
		state = "ended"
	case coordinators < c.Kubernetes.Coordinators:
		state = "lacks " + phrase.Count(c.Kubernetes.Coordinators-coordinators, "coordinator")
	default:
		state = "runs"
	}
	return state, fmt.Sprint(n), nil
}

// TaskCounts are the numbers of a cluster's Slurm tasks in each state.
type TaskCounts struct {
	Connected  int // their workers have registered with the coordinator
	Connecting int // Slurm runs them, but they have not
	Queued     int
}

// String describes the counts, as in "2 workers; 1 worker queued in Slurm".
func (t TaskCounts) String() string {
	text := phrase.Count(t.Connected, "worker")
	if t.Connecting > 0 {
		text += fmt.Sprintf("; %s started but not connected", phrase.Count(t.Connecting, "worker"))
	}
	if t.Queued > 0 {
		text += fmt.Sprintf("; %s queued in Slurm", phrase.Count(t.Queued, "worker"))
	}
	return text
}

// CountTasks asks Slurm and the coordinator about the cluster's tasks.
func (c *Cluster) CountTasks(ctx context.Context) (TaskCounts, error) {
	running, queued, err := c.Slurm.Count(ctx)
	connected := 0
	if running > 0 && c.RequireReachable() == nil {
		n, problem := c.registered(ctx)
		connected, err = min(running, max(0, n-c.Working())), errors.Join(err, problem)
	}
	return TaskCounts{connected, running - connected, queued}, err
}

// registered returns the number of workers that the coordinator hears from.
func (c *Cluster) registered(ctx context.Context) (n int, err error) {
	ctx, cancel := context.WithTimeout(ctx, hostTimeout)
	defer cancel()
	credentials, err := auth.Load(c.Credentials())
	if err != nil {
		return 0, err
	}
	conn, err := client.Dial(ctx, c.URL, credentials)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	workers, err := conn.Workers(ctx)
	for _, w := range workers {
		if !w.Lost() {
			n++
		}
	}
	return n, err
}
