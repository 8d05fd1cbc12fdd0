package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/store"
)

const stickyError = "CUDA_ERROR_ILLEGAL_ADDRESS"

// faultyDevice is XLA's CPU plugin behind testdata/faultyplugin.c.
type faultyDevice struct {
	env   []string
	fault string // the file that makes it fail once
}

// newFaultyDevice returns a device that fails at one of the executions of the next process, and never if that is 0.
func newFaultyDevice(t *testing.T, execution int) *faultyDevice {
	t.Helper()
	require.SlowXLA(t)
	if _, err := exec.LookPath("gcc"); err != nil {
		require.Skip(t, "cc", "the faulty plugin needs a C compiler")
	}
	cpu, err := plugin.Find("cpu")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	library, fault := filepath.Join(dir, "faulty.so"), filepath.Join(dir, "fault")
	if out, err := exec.Command("gcc", "-shared", "-fPIC", "-o", library, "testdata/faultyplugin.c", "-ldl").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := os.WriteFile(fault, []byte(strconv.Itoa(execution)), 0o600); err != nil {
		t.Fatal(err)
	}
	return &faultyDevice{fault: fault, env: []string{plugin.Variable + "=" + library, "REAL_PLUGIN=" + cpu, "FAULT=" + fault, xla.VirtualVariable + "=1"}}
}

// start starts drey on the device.
func (d *faultyDevice) start(t *testing.T, env []string, args ...string) *process {
	t.Helper()
	path, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, args...)
	cmd.Env = append(append(os.Environ(), d.env...), env...)
	return begin(t, cmd)
}

func (d *faultyDevice) hasFailed() bool {
	_, err := os.Stat(d.fault)
	return err != nil
}

// exitStatus waits for a process to end.
func exitStatus(t *testing.T, p *process) int {
	t.Helper()
	await(t, "the process ends", func() bool {
		select {
		case <-p.exited:
			return true
		default:
			return false
		}
	})
	return p.cmd.ProcessState.ExitCode()
}

// deviceSchools makes several times faultyExecution calls for each of its packs.
var deviceSchools = schools{
	seed: 33, draws: 3000, warmup: 100, chains: 4, of: []string{"eight-schools", "--kernel", "nuts", "--engine", "xla:cpu", "--batch", "2"},
}

const faultyExecution = 40

// TestXLAWorkerRestarts checks that the only worker replaces its process after a sticky error, and finishes the run.
func TestXLAWorkerRestarts(t *testing.T) {
	device := newFaultyDevice(t, faultyExecution)
	u, _, _ := open(t)
	worker := device.start(t, nil, "worker", "--cluster", u.cluster, "--engine", "xla:cpu")
	await(t, "the worker registers", func() bool { return strings.Contains(u.must(t, "workers"), "xla:cpu") })
	run := strings.TrimSpace(u.must(t, append([]string{"submit", "--lease", longLease}, deviceSchools.args()...)...))
	deviceSchools.check(t, u, run)
	log := worker.out.String()
	if strings.Count(log, "restarting the worker") != 1 || !strings.Contains(log, stickyError) {
		t.Error("want one restart, with its cause")
	}
	if strings.Contains(u.must(t, "logs", run), "lease expired") {
		t.Error("the packs were not given back")
	}
}

// TestXLALostDeviceResumes checks that a local run fails with the cause and the remedy, which gives the undisturbed draws.
func TestXLALostDeviceResumes(t *testing.T) {
	device, dir := newFaultyDevice(t, faultyExecution), filepath.Join(t.TempDir(), "run")
	run := device.start(t, nil, append([]string{"run", "--out", dir}, deviceSchools.args()...)...)
	if status, said := exitStatus(t, run), run.out.String(); status != 1 || !strings.Contains(said, stickyError) || !strings.Contains(said, "drey resume "+dir) {
		t.Fatalf("exit status %d", status)
	}
	if status := exitStatus(t, device.start(t, nil, "resume", dir)); status != 0 {
		t.Fatalf("drey resume: exit status %d", status)
	}
	deviceSchools.compare(t, dir)
}

// TestXLATaskLosesDevice checks that a parallel job finishes its run, whichever of its two tasks loses its device.
func TestXLATaskLosesDevice(t *testing.T) {
	for faulty, name := range []string{"leader", "follower"} {
		t.Run(name, func(t *testing.T) {
			device, dir := newFaultyDevice(t, faultyExecution), filepath.Join(t.TempDir(), "run")
			var tasks []*process
			for rank := range 2 {
				env := []string{"PMI_RANK=" + strconv.Itoa(rank), "PMI_SIZE=2", "CUDA_VISIBLE_DEVICES=" + strconv.Itoa(rank)}
				if rank != faulty {
					env = append(env, "FAULT="+device.fault+"-none")
				}
				tasks = append(tasks, device.start(t, env, append([]string{"run", "--out", dir}, deviceSchools.args()...)...))
				await(t, "the first task leads", func() bool {
					terms, _ := filepath.Glob(filepath.Join(dir, store.JobFolder, "*"))
					return len(terms) > 0
				})
			}
			for rank, task := range tasks {
				if status := exitStatus(t, task); status != 0 {
					t.Fatalf("task %d: exit status %d", rank, status)
				}
			}
			stepsBack := strings.Contains(tasks[0].out.String(), "leaves the sampling to the others")
			if !device.hasFailed() || stepsBack != (faulty == 0) {
				t.Errorf("the device has failed: %t; the leader has stopped sampling: %t", device.hasFailed(), stepsBack)
			}
			deviceSchools.compare(t, dir)
		})
	}
}
