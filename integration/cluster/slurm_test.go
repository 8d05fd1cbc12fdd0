//go:build unix

package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/provision"
)

// TestSlurmScript: what sbatch is given starts a worker with the task's cores, which hands over and ends well when its time is up.
func TestSlurmScript(t *testing.T) {
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	address := addresses(t, 1)[0]
	start(t, "coordinator", "--dir", t.TempDir(), "--listen", address).says(t, "nats://")
	cmd := exec.Command("env", "PATH="+filepath.Dir(drey)+":/usr/bin:/bin", "SLURM_CPUS_PER_TASK=3", "sh", "../../deploy/slurm/workers.sh", "--cluster", "nats://"+address)
	w := begin(t, cmd)
	w.says(t, "ready")
	await(t, "a worker with 3 slots", func() bool { // it registers just after it is ready
		out, _, err := user{}.runs(t, drey, "workers", "--cluster", "nats://"+address, "--json")
		return err == nil && strings.Contains(out, `"slots":3`)
	})
	w.signal(t, syscall.SIGTERM)
	<-w.exited
	if status := w.cmd.ProcessState.ExitCode(); status != 0 {
		t.Errorf("the worker ends with status %d", status)
	}
}

func requireSlurm(t *testing.T) {
	t.Helper()
	for _, name := range []string{"munged", "slurmctld", "slurmd", "sbatch"} {
		if _, err := exec.LookPath(name); err != nil {
			require.Skip(t, "slurm", fmt.Sprintf("no %s (Debian's packages munge, slurmctld, slurmd and slurm-client have it)", name))
		}
	}
	if os.Geteuid() != 0 {
		require.Skip(t, "slurm", "Slurm's daemons want root")
	}
}

// startSlurm starts Slurm with this machine as its only node, and has its commands find it.
func startSlurm(t *testing.T) {
	t.Helper()
	requireSlurm(t)
	dir, err := os.MkdirTemp("", "slurm-") // the path of a socket is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	_, ports, _ := strings.Cut(addresses(t, 1)[0], ":")
	port := 0
	if _, err := fmt.Sscan(ports, &port); err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf(`ClusterName=test
SlurmctldHost=%s
SlurmctldPort=%d
SlurmdPort=%d
SlurmUser=root
AuthInfo=socket=%[4]s/munge
StateSaveLocation=%[4]s/state
SlurmdSpoolDir=%[4]s/spool
SlurmctldPidFile=%[4]s/slurmctld.pid
SlurmdPidFile=%[4]s/slurmd.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
MpiDefault=none
SlurmdParameters=config_overrides
NodeName=%[1]s CPUs=8
PartitionName=main Nodes=ALL Default=YES State=UP
`, host, port, port+1, dir)
	for name, text := range map[string]string{"slurm.conf": config, "key": strings.Repeat("drey", 16)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("SLURM_CONF", filepath.Join(dir, "slurm.conf"))
	begin(t, exec.Command("munged", "--foreground", "--force", "--key-file="+dir+"/key", "--socket="+dir+"/munge", "--pid-file="+dir+"/pid", "--seed-file="+dir+"/seed", "--log-file="+dir+"/log"))
	await(t, "munge", func() bool { _, err := os.Stat(dir + "/munge"); return err == nil })
	begin(t, exec.Command("slurmctld", "-D"))
	begin(t, exec.Command("slurmd", "-D"))
	await(t, "a node that is idle", func() bool {
		out, _ := exec.Command("sinfo", "--noheader", "--format=%T").Output()
		return strings.TrimSpace(string(out)) == "idle"
	})
}

// TestUpSlurm: Slurm starts the workers, and has none left in the end.
func TestUpSlurm(t *testing.T) {
	startSlurm(t)
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(provision.HomeVariable, t.TempDir())
	n := newcomer{t, drey}
	t.Cleanup(func() { _, _, _ = n.tries("down", "--yes") })
	if _, said, err := n.tries("up", "slurm", "--", "--partition=nowhere"); err == nil || !strings.Contains(said, "partition") {
		t.Errorf("a partition that is not there: %v\n%s", err, said)
	}
	n.must("up", "slurm", "--workers", "2", "--", "--cpus-per-task=1")
	await(t, "two workers", func() bool { return strings.Contains(n.must("up"), "2/2") })
	draws := schools{seed: 1, draws: 500}
	run := strings.TrimSpace(n.must(append([]string{"submit"}, draws.args()...)...))
	n.must("watch", run)
	dir := filepath.Join(t.TempDir(), "run")
	n.must("pull", run, dir)
	if export(t, dir) != draws.alone(t) {
		t.Error("other draws than those of a run of one process")
	}
	jobs := n.cluster().Slurm.Jobs
	n.must("up", "slurm", "--workers", "3")
	if after := n.cluster().Slurm; len(after.Jobs) != len(jobs)+1 || after.Jobs[0] != jobs[0] || after.Flags[0] != "--cpus-per-task=1" {
		t.Errorf("one more worker: jobs %v, flags %v, want one more than %v", after.Jobs, after.Flags, jobs)
	}
	n.must("down")
	await(t, "the end of all tasks", func() bool {
		out, err := exec.Command("squeue", "--noheader").Output()
		return err == nil && len(out) == 0
	})
}
