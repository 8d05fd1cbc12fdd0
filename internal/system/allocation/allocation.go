// Package allocation keeps a process to the cores that a batch scheduler has allocated to it. Go's runtime follows CPU
// affinity and the quota of a control group, but many sites set neither, and only announce the allocation in the
// environment.
package allocation

import (
	"cmp"
	"os"
	"runtime"
	"strconv"
	"strings"
)

// Enforce lowers GOMAXPROCS to the allocated cores. It does so even if the variable is set, because R derives that from
// mc.cores, which scripts commonly set to all cores of the node.
func Enforce() {
	if !InJob(os.Getenv) {
		return
	}
	host, _ := os.Hostname() // without it, only lists of one host count
	cores := environment(os.Getenv).cores(host)
	if cores == 0 {
		return
	}
	if cores < runtime.GOMAXPROCS(0) {
		runtime.GOMAXPROCS(cores)
	}
	if cores < runtime.NumCPU() {
		_ = os.Setenv(xlaThreads, strconv.Itoa(cores)) // fails only for an invalid name
	}
}

// xlaThreads sizes the thread pools of XLA's CPU plugin, which GOMAXPROCS does not reach.
const xlaThreads = "PJRT_NPROC"

// InJob reports whether an environment is that of a job of Slurm, PBS or LSF.
func InJob(getenv func(string) string) bool {
	return cmp.Or(getenv("SLURM_JOB_ID"), getenv("PBS_JOBID"), getenv("LSB_JOBID")) != ""
}

type environment func(name string) string

// count returns a variable's value, or 0 if that is not a positive integer.
func (e environment) count(name string) int { return parseCount(e(name)) }

func parseCount(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0
	}
	return max(n, 0)
}

// cores returns the cores of a process on a host, or 0 if they are unknown. Slurm comes first, because its
// compatibility wrappers set the variables of PBS too.
func (e environment) cores(host string) int {
	switch {
	case e("SLURM_JOB_ID") != "":
		return e.slurm()
	case e("PBS_JOBID") != "":
		return e.pbs(host)
	case e("LSB_JOBID") != "":
		return e.lsf(host)
	}
	return 0
}

// mpiTasks returns the number of tasks that mpirun has started on this node, or 0.
func (e environment) mpiTasks() int {
	return cmp.Or(e.count("OMPI_COMM_WORLD_LOCAL_SIZE"), e.count("MPI_LOCALNRANKS"), e.count("PALS_LOCAL_SIZE"))
}

// share divides a node's cores among its tasks. Either may be 0, for unknown.
func share(cores, tasks int) int {
	if cores == 0 {
		return 0
	}
	return max(1, cores/max(1, tasks))
}

// slurm follows sbatch(1) and srun(1). SLURM_CPUS_ON_NODE counts the CPUs of the batch script or of the step, and
// SLURM_GTIDS lists the step's tasks on this node. SLURM_CPUS_PER_TASK is set only by --cpus-per-task.
func (e environment) slurm() int {
	onNode, perTask := e.count("SLURM_CPUS_ON_NODE"), e.count("SLURM_CPUS_PER_TASK")
	tasks := e.mpiTasks() // the step is then that of mpirun's helpers
	if tasks == 0 && e("SLURM_STEP_NUM_TASKS") != "" {
		tasks = 1 + strings.Count(e("SLURM_GTIDS"), ",")
	}
	if tasks > 0 && perTask > 0 {
		return min(perTask, cmp.Or(onNode, perTask))
	}
	return cmp.Or(share(onNode, tasks), perTask)
}

// pbs follows pbs_resources(7B) of OpenPBS: NCPUS is the chunk's ompthreads, which defaults to its ncpus. The node file
// has a line for each MPI process, or in Torque for each core, and exists only on the first node.
func (e environment) pbs(host string) int {
	text, _ := os.ReadFile(e("PBS_NODEFILE"))
	lines := map[string]int{}
	for _, name := range strings.Fields(string(text)) {
		lines[shortName(name)]++
	}
	onNode := cmp.Or(slotsOn(lines, host), e.count("PBS_NUM_PPN"))
	return max(e.count("NCPUS"), share(onNode, e.mpiTasks()))
}

// lsf reads LSB_MCPU_HOSTS, which alternates hosts and their job slots. With affinity[core(N)] a slot has several
// cores, which LSB_BIND_CPU_LIST names.
func (e environment) lsf(host string) int {
	slots := map[string]int{}
	for words := strings.Fields(e("LSB_MCPU_HOSTS")); len(words) >= 2; words = words[2:] {
		slots[shortName(words[0])] += parseCount(words[1])
	}
	return max(share(slotsOn(slots, host), e.mpiTasks()), countCPUs(e("LSB_BIND_CPU_LIST")))
}

// slotsOn returns a host's slots. The only host of a job is this one, even if a container has given it another name.
func slotsOn(slots map[string]int, host string) int {
	for name, n := range slots {
		if len(slots) == 1 || name == shortName(host) {
			return n
		}
	}
	return 0
}

func shortName(host string) string {
	name, _, _ := strings.Cut(strings.ToLower(host), ".")
	return name
}

// countCPUs returns the length of a list such as 0,2,8-11.
func countCPUs(list string) (n int) {
	for _, item := range strings.Fields(strings.ReplaceAll(list, ",", " ")) {
		n++
		if first, last, isRange := strings.Cut(item, "-"); isRange {
			n += max(0, parseCount(last)-parseCount(first))
		}
	}
	return n
}
