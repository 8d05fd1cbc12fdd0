package multinode

import (
	"strings"
	"testing"
)

func environment(text string) func(string) string {
	values := map[string]string{}
	for _, word := range strings.Fields(text) {
		name, value, _ := strings.Cut(word, "=")
		values[name] = value
	}
	return func(name string) string { return values[name] }
}

func TestDetect(t *testing.T) {
	const batch = "SLURM_JOB_ID=7 SLURM_PROCID=0 SLURM_NTASKS=3 "
	const step = batch + "SLURM_STEP_ID=1 SLURM_STEP_NUM_TASKS=3 SLURM_PROCID=2 "
	for name, c := range map[string]struct {
		env  string
		want *Task
	}{
		"a shell":            {"", nil},
		"an sbatch script":   {batch, nil},
		"a job array":        {batch + "SLURM_ARRAY_TASK_ID=4", nil},
		"a PBS script":       {"PBS_NODENUM=0 PBS_VNODENUM=0 PBS_TASKNUM=1", nil},
		"an LSF script":      {"LSB_JOBID=7 LSB_DJOB_NUMPROC=3", nil},
		"not a number":       {"PMI_RANK=x JOB_COMPLETION_INDEX=-1", nil},
		"srun":               {step + "SLURM_RESTART_COUNT=2", &Task{Rank: 2, Size: 3, Job: "7", Restarts: 2, Step: "1"}},
		"srun --mpi=pmi2":    {step + "PMI_RANK=2 PMI_SIZE=3", &Task{Rank: 2, Size: 3, Job: "7", Step: "1"}},
		"mpirun under Slurm": {step + "OMPI_COMM_WORLD_RANK=5 OMPI_COMM_WORLD_SIZE=6", &Task{Rank: 5, Size: 6, Job: "7"}},
		"MPICH":              {"PMI_RANK=1 PMI_SIZE=2", &Task{Rank: 1, Size: 2}},
		"Torque":             {"PBS_NODENUM=1 PBS_VNODENUM=3 PBS_TASKNUM=5", &Task{Rank: 3}},
		"OpenPBS":            {"PBS_NODENUM=1 PBS_TASKNUM=0000000A", &Task{Rank: 1}},
		"blaunch":            {"LSF_PM_TASKID=1", &Task{}},
		"an indexed Job":     {"JOB_COMPLETION_INDEX=4", &Task{Rank: 4}},
	} {
		if got, ok := Detect(environment(c.env)); ok != (c.want != nil) || ok && got != *c.want {
			t.Errorf("%s: %+v, %v; want %+v", name, got, ok, c.want)
		}
	}
}
