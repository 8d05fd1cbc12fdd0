package multinode

import (
	"strconv"
	"strings"
)

// Task is a process's place in a parallel job, as its launcher describes it.
type Task struct {
	Rank int `json:"rank"` // from 0; not unique under every launcher
	Size int `json:"-"`    // number of tasks; 0 if the launcher does not say

	// Only Slurm identifies a launch.
	Job      string `json:"job,omitempty"`
	Restarts int    `json:"restarts,omitempty"` // how often the job has been requeued
	Step     string `json:"step,omitempty"`
}

// launcher names the environment variables that a launcher gives its tasks.
type launcher struct {
	rank, size string
	first      int // the first task's value of rank
	// only, if not nil, tells a task from the batch script, which has a rank too.
	only func(getenv func(string) string) bool
}

// launchers has MPI first, because mpirun starts its helpers with the scheduler's launcher, and the tasks inherit those
// helpers' ranks.
var launchers = []launcher{
	{rank: "OMPI_COMM_WORLD_RANK", size: "OMPI_COMM_WORLD_SIZE"}, // Open MPI, IBM Spectrum MPI
	{rank: "PMI_RANK", size: "PMI_SIZE"},                         // MPICH, Intel MPI, MVAPICH
	{rank: "PALS_RANKID"},                                        // HPE Cray's mpiexec
	{rank: "SLURM_PROCID", size: "SLURM_STEP_NUM_TASKS", only: inSlurmStep},
	{rank: "PMIX_RANK"},                      // LSF's jsrun
	{rank: "PBS_VNODENUM", only: fromPBSDSH}, // Torque
	{rank: "PBS_NODENUM", only: fromPBSDSH},  // PBS Professional, OpenPBS
	{rank: "LSF_PM_TASKID", first: 1},        // LSF's blaunch
	{rank: "JOB_COMPLETION_INDEX"},           // a Kubernetes indexed Job
}

func inSlurmStep(getenv func(string) string) bool { return getenv("SLURM_STEP_NUM_TASKS") != "" }

// fromPBSDSH reports whether PBS numbers this process after the batch script, which is task 1.
func fromPBSDSH(getenv func(string) string) bool {
	n := strings.TrimLeft(getenv("PBS_TASKNUM"), "0")
	return n != "" && n != "1"
}

// Detect returns the task that an environment describes, and false if no launcher has started the process. A batch
// script and the members of a job array are not tasks.
func Detect(getenv func(string) string) (Task, bool) {
	number := func(name string) int {
		n, _ := strconv.Atoi(getenv(name))
		return max(n, 0)
	}
	for _, l := range launchers {
		rank, err := strconv.Atoi(getenv(l.rank))
		if err != nil || rank < l.first || l.only != nil && !l.only(getenv) {
			continue
		}
		t := batchScript(getenv)
		t.Rank, t.Size = rank-l.first, number(l.size)
		if getenv("SLURM_PROCID") == strconv.Itoa(t.Rank) && number("SLURM_STEP_NUM_TASKS") == t.Size {
			t.Step = getenv("SLURM_STEP_ID") // otherwise the step is that of mpirun, or of a shell
		}
		return t, true
	}
	return Task{}, false
}

// batchScript returns the task of a process that no launcher has started.
func batchScript(getenv func(string) string) Task {
	restarts, _ := strconv.Atoi(getenv("SLURM_RESTART_COUNT")) // unset until the job is requeued
	return Task{Size: 1, Job: getenv("SLURM_JOB_ID"), Restarts: max(restarts, 0)}
}

// isSiblingOf reports whether two different tasks are known to be of one launch.
func (t Task) isSiblingOf(other Task) bool {
	return t.Step != "" && t.Step == other.Step && t.Job == other.Job && t.Restarts == other.Restarts && t.Rank != other.Rank
}

// succeeds reports whether other belongs to the same job before it was requeued, and has therefore ended.
func (t Task) succeeds(other Task) bool {
	return t.Job != "" && t.Job == other.Job && t.Restarts > other.Restarts
}
