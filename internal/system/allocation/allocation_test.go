package allocation

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestCores(t *testing.T) {
	nodes := filepath.Join(t.TempDir(), "nodes")
	if err := os.WriteFile(nodes, []byte("n1\nn2.site\nn2.site\nn2.site\nn20\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const (
		batch = "SLURM_JOB_ID=7;SLURM_CPUS_ON_NODE=12;SLURM_GTIDS=0;"
		step  = batch + "SLURM_STEP_NUM_TASKS=6;"
		pbs   = "PBS_JOBID=7.server;"
		lsf   = "LSB_JOBID=7;LSB_MCPU_HOSTS=n1 2 n2 4 n20 16 n2 2 ;"
	)
	for name, c := range map[string]struct {
		env  string
		want int
	}{
		"no job":                  {"NCPUS=2;SLURM_CPUS_PER_TASK=2", 0},
		"not a number":            {"SLURM_JOB_ID=7;SLURM_CPUS_ON_NODE=x;SLURM_CPUS_PER_TASK=-1", 0},
		"sbatch":                  {batch, 12},
		"sbatch of several tasks": {batch + "SLURM_CPUS_PER_TASK=4", 12},
		"srun":                    {step + "SLURM_GTIDS=3,4,5", 4},
		"srun --cpus-per-task":    {step + "SLURM_CPUS_PER_TASK=5", 5},
		"srun --exact":            {step + "SLURM_CPUS_PER_TASK=5;SLURM_CPUS_ON_NODE=1", 1},
		"srun --overcommit":       {step + "SLURM_GTIDS=3,4,5;SLURM_CPUS_ON_NODE=1", 1},
		"mpirun under Slurm":      {step + "OMPI_COMM_WORLD_LOCAL_SIZE=2", 6},
		"Slurm's qsub":            {batch + pbs + "NCPUS=1", 12},
		"OpenPBS":                 {pbs + "NCPUS=8;PBS_NODEFILE=" + nodes, 8},
		"chunks on one node":      {pbs + "NCPUS=1;PBS_NODEFILE=" + nodes, 3},
		"Torque":                  {pbs + "PBS_NUM_PPN=1;PBS_NODEFILE=" + nodes, 3},
		"mpirun under Torque":     {pbs + "PBS_NUM_PPN=8;MPI_LOCALNRANKS=2", 4},
		"LSF":                     {lsf, 6},
		"mpirun under LSF":        {lsf + "OMPI_COMM_WORLD_LOCAL_SIZE=3", 2},
		"LSF with affinity":       {lsf + "LSB_BIND_CPU_LIST=0,1,8-17", 12},
		"LSF in a container":      {lsf + "LSB_MCPU_HOSTS=n9 3", 3},
		"LSF on other hosts":      {lsf + "LSB_MCPU_HOSTS=n8 3 n9 3 n2", 0},
	} {
		values := map[string]string{}
		for item := range strings.SplitSeq(c.env, ";") {
			name, value, _ := strings.Cut(item, "=")
			values[name] = value
		}
		if got := environment(func(name string) string { return values[name] }).cores("N2.example.org"); got != c.want {
			t.Errorf("%s: %d cores, want %d", name, got, c.want)
		}
	}
}

func TestEnforceOnlyLowers(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	t.Setenv(xlaThreads, "")
	t.Setenv("SLURM_JOB_ID", "7")
	t.Setenv("SLURM_STEP_NUM_TASKS", "")
	t.Setenv("SLURM_CPUS_ON_NODE", "3")
	for before, want := range map[int]int{2: 2, 8: 3} {
		runtime.GOMAXPROCS(before)
		Enforce()
		if got := runtime.GOMAXPROCS(0); got != want {
			t.Errorf("GOMAXPROCS %d becomes %d, want %d", before, got, want)
		}
	}
}
