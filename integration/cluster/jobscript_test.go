//go:build unix

package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
)

// inJob starts drey with the variables of a scheduler.
func inJob(t *testing.T, variables string, args ...string) *process {
	t.Helper()
	return begin(t, exec.Command("env", slices.Concat(strings.Fields(variables), []string{dreyPath(t)}, args)...))
}

func dreyPath(t *testing.T) string {
	t.Helper()
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	return drey
}

// endsSaying is ends for a process whose output must contain a text.
func (p *process) endsSaying(t *testing.T, status int, text string) {
	t.Helper()
	if out := p.ends(t, status); !strings.Contains(out, text) {
		t.Errorf("the output lacks %q:\n%s", text, out)
	}
}

// jobFiles are the contents of files, by name.
type jobFiles map[string]string

// stage writes the files into a new folder. It returns that, and the arguments with the folder in place of each @.
func (in jobFiles) stage(t *testing.T, args ...string) (dir string, staged []string) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range in {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, arg := range args {
		staged = append(staged, strings.ReplaceAll(arg, "@", dir))
	}
	return dir, staged
}

// submit starts a batch script that stages the files.
func (in jobFiles) submit(t *testing.T, args ...string) *process {
	t.Helper()
	_, args = in.stage(t, args...)
	return inJob(t, "SLURM_JOB_ID=7", args...)
}

func (in jobFiles) with(name, text string) jobFiles {
	out := maps.Clone(in)
	out[name] = text
	return out
}

var stanInputs = jobFiles{
	"m.stan":      "data { vector[2] y; } parameters { real m; } model {\n#include prior.stan\ny ~ normal(m, 1); }\n",
	"prior.stan":  "m ~ normal(0, 1);\n",
	"d.json":      `{"y": [1, 2]}`,
	"init.json":   `{"m": 1}`,
	"metric.json": `{"m": [1]}`,
}

func commandOf(t *testing.T, dir string) []string {
	t.Helper()
	var record struct{ Command []string }
	text, err := os.ReadFile(filepath.Join(dir, ".drey-job", "job.json"))
	if err := errors.Join(err, json.Unmarshal(text, &record)); err != nil {
		t.Fatal(err)
	}
	return record.Command
}

// TestJobInputsCountByContent: in both formats of job.json, a file may move but not change.
func TestJobInputsCountByContent(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	command := []string{"run", "@/m.stan", "--data=@/d.json", "--draws=10", "--init=@/init.json", "--inverse-mass-matrix=@/metric.json", "--seed=1"}
	args := append(slices.Clip(command), "--out", dir)
	stanInputs.submit(t, args...).ends(t, 0)
	if got, want := commandOf(t, dir), commandOf(t, "../../internal/run/multinode/testdata/format2"); !slices.Equal(got, want) {
		t.Errorf("the command is %q, but stored jobs have %q", got, want)
	}
	for _, format := range []int{2, 1} {
		if format == 1 {
			text, err := json.Marshal(map[string]any{"format": 1, "command": command})
			if err := errors.Join(err, os.WriteFile(filepath.Join(dir, ".drey-job", "job.json"), text, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		for name, part := range map[string]string{"prior.stan": "the model", "d.json": "--data", "init.json": "--init", "metric.json": "--inverse-mass-matrix"} {
			edited := stanInputs.with(name, strings.Replace(stanInputs[name], "1", "3", 1))
			edited.submit(t, args...).endsSaying(t, 2, "differs in "+part+":")
		}
		stanInputs.submit(t, args...).endsSaying(t, 0, "already complete")
	}
	stanInputs.with("d.json", `{"y": [1.0, 2.0], "_written": "today"}`).submit(t, args...).endsSaying(t, 0, "already complete")
	args[1] = "@/copy.stan"
	stanInputs.with("copy.stan", stanInputs["m.stan"]).submit(t, args...).endsSaying(t, 0, "already complete")

	user{}.must(t, "extend", dir, "--draws", "20") // a warm start needs 100 draws
	like := []string{"run", "@/m.stan", "--data=@/d.json", "--draws=10", "--out", dir + "-like", "--like"}
	stanInputs.submit(t, append(like, dir)...).ends(t, 0)
	if err := os.Rename(dir, dir+"-moved"); err != nil {
		t.Fatal(err)
	}
	stanInputs.submit(t, append(like, dir+"-moved")...).endsSaying(t, 0, "already complete")
	user{}.must(t, "extend", dir+"-moved", "--draws", "1")
	stanInputs.submit(t, append(like, dir+"-moved")...).endsSaying(t, 2, "differs in --like:")
}

func TestJobFormulaFiles(t *testing.T) {
	in := jobFiles{"d.csv": "y,g,f\n1.5,a,u\n2.5,b,u\n0.5,a,v\n3.5,b,v\n", "cov.csv": ",a,b\na,1,0.5\nb,0.5,1\n"}
	args := []string{"run", `y ~ f + (1 | gr(g, cov = "@/cov.csv"))`, "--data=@/d.csv", "--kernel=nuts", "--warmup=20", "--draws=10", "--out", t.TempDir()}
	in.submit(t, args...).ends(t, 0)
	in.with("d.csv", strings.ReplaceAll(in["d.csv"], ".5", ".50")).submit(t, args...).endsSaying(t, 0, "already complete")
	in.with("cov.csv", strings.ReplaceAll(in["cov.csv"], "0.5", "0.4")).submit(t, args...).endsSaying(t, 2, "differs in the model:")
	in.with("d.csv", strings.ReplaceAll(in["d.csv"], "v", "w")).submit(t, args...).endsSaying(t, 2, "differs in --data:")
}

func schoolsData(first int) string {
	return fmt.Sprintf(`{"y": [%d, 8, -3, 7], "sigma": [15, 10, 16, 11]}`, first)
}

func TestJobDataFromPipe(t *testing.T) {
	dir := t.TempDir()
	for i, status := range []int{0, 0, 2} {
		cmd := exec.Command("env", "SLURM_JOB_ID=7", dreyPath(t), "run", "eight-schools", "--data=-", "--kernel=nuts", "--draws=10", "--out", dir)
		cmd.Stdin = strings.NewReader(schoolsData(i / 2))
		begin(t, cmd).ends(t, status)
	}
}

// TestJobStreamedDataMove: once a job has found the rows at a new path, other commands read them there.
func TestJobStreamedDataMove(t *testing.T) {
	var rows strings.Builder
	for i := range 50_000 {
		fmt.Fprintf(&rows, "%d.5,%d.25\n", i%7, i%5)
	}
	in := jobFiles{"1.csv": "y,x\n" + rows.String(), "2.csv": "x,y\n" + rows.String()}
	dir := t.TempDir()
	args := []string{"run", "y ~ x", "--data=@/*.csv", "--memory=1MB", "--kernel=nuts", "--chains=1", "--warmup=20", "--draws=10", "--out", dir}
	scratch, staged := in.stage(t, args...)
	inJob(t, "SLURM_JOB_ID=7", staged...).ends(t, 0)
	if _, err := os.Stat(filepath.Join(dir, "data-files.json")); errors.Join(err, os.RemoveAll(scratch)) != nil {
		t.Fatalf("the rows were not streamed (%v)", err)
	}
	in.submit(t, args...).endsSaying(t, 0, "already complete")
	in.with("2.csv", in["1.csv"]).submit(t, args...).endsSaying(t, 2, "differs in --data:")
	user{}.must(t, "extend", dir, "--draws", "1")

	// The same command finds enough memory for the table. Only the flag can stand in for the free memory, so the record gets it too.
	record := filepath.Join(dir, ".drey-job", "job.json")
	text, err := os.ReadFile(record)
	if err == nil {
		err = os.WriteFile(record, []byte(strings.Replace(string(text), "--memory=1.0 MB", "--memory=1.0 GB", 1)), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	args[3] = "--memory=1GB"
	in.submit(t, args...).endsSaying(t, 0, "already complete")
}

// TestJobScriptContinues: a script without a launcher continues its run under each scheduler.
func TestJobScriptContinues(t *testing.T) {
	dir := t.TempDir()
	p := inJob(t, "SLURM_JOB_ID=7", lasting.into(dir)...)
	p.pauseAlone(t, dir)
	p.kill()
	out := inJob(t, "SLURM_JOB_ID=7 SLURM_RESTART_COUNT=1", lasting.into(dir)...).ends(t, 0)
	if !strings.Contains(out, ": resume") || strings.Contains(out, "arrived") || strings.Contains(out, "silent") {
		t.Errorf("the requeued script does not simply continue:\n%s", out)
	}
	lasting.compare(t, dir)
	for _, variable := range []string{"PBS_JOBID=", "LSB_JOBID="} {
		args := schools{draws: 10}.into(t.TempDir())
		inJob(t, variable+"7", args...).ends(t, 0)
		inJob(t, variable+"8", args...).endsSaying(t, 0, "already complete")
	}
}

// TestJobOtherDataAtOnePath: two tasks with the same command line read different files, as on their nodes' own disks.
func TestJobOtherDataAtOnePath(t *testing.T) {
	dir := t.TempDir()
	var tasks []*process
	for rank := range 2 {
		scratch, _ := jobFiles{"d.json": schoolsData(rank)}.stage(t)
		cmd := exec.Command("env", fmt.Sprint("PMI_RANK=", rank), dreyPath(t),
			"run", "eight-schools", "--data=d.json", "--kernel=nuts", "--chains=1", "--thin=1000000", "--overwrite", "--out", dir)
		cmd.Dir = scratch
		tasks = append(tasks, begin(t, cmd))
		awaitFile(t, dir, ".drey-job/term-1")
	}
	tasks[1].endsSaying(t, 2, "differs in --data:")
}

func TestJobPeersNeverArrive(t *testing.T) {
	inJob(t, "PMI_RANK=1 PMI_SIZE=4", schools{draws: 10}.into(t.TempDir())...).endsSaying(t, 0, "task 1 samples alone")
}

func TestJobCores(t *testing.T) {
	for _, variables := range []string{"SLURM_JOB_ID=7 SLURM_CPUS_ON_NODE=3", "PBS_JOBID=7 NCPUS=3"} {
		inJob(t, "GOMAXPROCS=8 "+variables, "doctor").endsSaying(t, 0, "3 cores")
	}
}
