package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/provision"
)

// slurmSite is a Slurm cluster of a login node and three compute nodes. Each has its own network namespace and host
// name, and all share the files. Its processes are in one PID namespace, and end with the test.
type slurmSite struct {
	t     *testing.T
	dir   string
	outer *process
}

const siteConfig = `ClusterName=site
SlurmctldHost=login(10.0.0.100)
SlurmUser=root
AuthInfo=socket=%[1]s/munge,cred_expire=5
StateSaveLocation=%[1]s/state
SlurmdSpoolDir=%[1]s/spool-%%n
SlurmctldPidFile=%[1]s/slurmctld.pid
SlurmdPidFile=%[1]s/slurmd-%%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
SchedulerParameters=sched_interval=1,batch_sched_delay=0
MpiDefault=none
SlurmdParameters=config_overrides
NodeName=n[1-3] NodeAddr=10.0.0.[1-3] CPUs=4
PartitionName=main Nodes=ALL Default=YES State=UP
`

// siteScript runs on the login node.
const siteScript = `set -e
hostname login
mount --bind hosts /etc/hosts
ip link set lo up
ip link add switch type bridge
ip address add 10.0.0.100/24 dev switch
ip link set switch up
munged --foreground --force --key-file=$PWD/key --socket=$PWD/munge --pid-file=$PWD/pid --seed-file=$PWD/seed --log-file=$PWD/log &
until test -e munge; do sleep 0.05; done
slurmctld -D &
for n in 1 2 3; do
	unshare --net --uts sh -ec "hostname n$n; ip link set lo up
		ip link add eth0 type veth peer name port$n netns 1
		nsenter --net=/proc/1/ns/net ip link set port$n master switch up
		ip address add 10.0.0.$n/24 dev eth0; ip link set eth0 up
		exec slurmd -D -N n$n" &
done
echo the site is up
wait
`

func startSlurmSite(t *testing.T) *slurmSite {
	t.Helper()
	requireSlurm(t)
	if out, err := exec.Command("unshare", "--net", "sh", "-c", "ip link add name one type bridge && ip link add name two type veth && command -v nsenter").CombinedOutput(); err != nil {
		require.Skip(t, "slurm", fmt.Sprintf("no network namespaces: %v: %s", err, out))
	}
	dir, err := os.MkdirTemp("", "slurm-") // the path of a socket is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	s := &slurmSite{t: t, dir: dir}
	s.write("slurm.conf", fmt.Sprintf(siteConfig, dir))
	s.write("key", strings.Repeat("drey", 16))
	s.write("hosts", "127.0.0.1 localhost\n10.0.0.100 login\n10.0.0.1 n1\n10.0.0.2 n2\n10.0.0.3 n3\n")
	t.Setenv("SLURM_CONF", filepath.Join(dir, "slurm.conf"))
	cmd := exec.Command("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "--net", "--uts", "sh", "-c", siteScript)
	cmd.Dir = dir
	s.outer = begin(t, cmd)
	s.outer.says(t, "the site is up")
	await(t, "three idle nodes", func() bool {
		out, _ := s.try("sinfo", "--noheader", "--format=%D %T")
		return out == "3 idle"
	})
	return s
}

func (s *slurmSite) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s *slurmSite) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	return string(text)
}

// try runs a command on the login node, and returns all that it writes.
func (s *slurmSite) try(args ...string) (string, error) {
	ns := fmt.Sprintf("/proc/%d/ns/", s.outer.cmd.Process.Pid)
	enter := []string{"--net=" + ns + "net", "--uts=" + ns + "uts", "--mount=" + ns + "mnt", "--pid=" + ns + "pid_for_children"}
	out, said, err := user{}.runs(s.t, "nsenter", append(append(enter, "env", "-u", "DREY_CLUSTER", "-C", s.dir), args...)...)
	return strings.TrimSpace(out + said), err
}

func (s *slurmSite) must(args ...string) string {
	s.t.Helper()
	out, err := s.try(args...)
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// TestSlurmJobRequeued: one script runs on three nodes, is requeued in warmup and in sampling, and ends with the bits
// of drey run.
func TestSlurmJobRequeued(t *testing.T) {
	s := startSlurmSite(t)
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	run := schools{seed: 1, chains: 6, warmup: 60_000, draws: 3000, of: []string{"eight-schools", "--kernel", "nuts", "--thin", "100"}}
	s.write("job.sh", fmt.Sprintf("#!/bin/sh\n#SBATCH --nodes=3 --ntasks-per-node=1 --cpus-per-task=1 --requeue\nexec >log-${SLURM_RESTART_COUNT:-0} 2>&1\nsrun %s %s\n",
		drey, strings.Join(run.into("run", "--progress", "json"), " ")))
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the job said:\n%s\n%s\n%s", notes(s.read("log-0")), notes(s.read("log-1")), notes(s.read("log-2")))
		}
	})
	job := s.must("sbatch", "--parsable", "job.sh")
	state := func() string { return s.must("squeue", "--noheader", "--states=all", "--format=%T", "--jobs", job) }
	for i, phase := range []string{`warmup, block \d\d+ of`, `sampling.* [1-9]\d*/18000 draws`} {
		midway := regexp.MustCompile(phase)
		await(t, phase, func() bool { return midway.MatchString(s.read(fmt.Sprint("log-", i))) })
		s.must("scontrol", "requeue", job)
		await(t, "the job's return to the queue", func() bool { return state() == "PENDING" })
	}
	await(t, "the job's end", func() bool { return state() == "COMPLETED" })
	if !strings.Contains(s.read("log-0"), "one run on 3 tasks, with 3 slots on 3 nodes") {
		t.Error("the run did not start on all nodes")
	}
	if !strings.Contains(s.read("log-1"), "which has 0 of 18000 draws") {
		t.Error("the first requeue was not in warmup")
	}
	if last := s.read("log-2"); !regexp.MustCompile(`which has [1-9]\d* of 18000 draws`).MatchString(last) || strings.Contains(last, "has 18000 of") {
		t.Error("the second requeue was not in sampling")
	}
	logs, _ := filepath.Glob(filepath.Join(s.dir, "run", ".drey-job", "term-*", "tasks", "*"))
	for _, name := range logs {
		if text, err := os.ReadFile(name); err != nil || !strings.Contains(string(text), "msg=lease ") {
			t.Errorf("a task ran no chains after the last requeue (%v):\n%s", err, text)
		}
	}
	if len(logs) != 2 {
		t.Errorf("%d followers, want 2", len(logs))
	}
	run.compare(t, filepath.Join(s.dir, "run"))
}

// TestSlurmSite follows a cluster of drey up slurm through workers that can't connect, a time limit and a second login
// node.
func TestSlurmSite(t *testing.T) {
	s := startSlurmSite(t)
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(provision.HomeVariable, t.TempDir())
	says := func(text string, args ...string) {
		t.Helper()
		await(t, fmt.Sprintf("drey %s says %q", args[0], text), func() bool {
			out, _ := s.try(append([]string{drey}, args...)...)
			return strings.Contains(out, text)
		})
	}
	s.must(drey, "up", "slurm", "--address", "localhost", "--port", "4300", "--", "--cpus-per-task=1")
	says("has not connected to tls://localhost:4300", "up")
	if out, _ := s.try(drey, "up"); !regexp.MustCompile(`connecting +0/1`).MatchString(out) {
		t.Errorf("drey up prints\n%s", out)
	}

	s.must(drey, "up", "slurm", "--address", "login", "--", "--cpus-per-task=1", "--time=1")
	run := s.must(drey, "submit", "eight-schools", "--draws", "100000", "--thin", "10000")
	run, _, _ = strings.Cut(run, "\n")
	await(t, "a worker's successor", func() bool { return len(provision.List()[0].Slurm.Jobs) > 1 })
	says("1/1", "up")

	login2 := []string{"unshare", "--uts", "--pid", "--fork", "--mount-proc", "sh", "-c", `hostname login2; exec "$@"`, "sh", drey}
	before := provision.List()[0].Coordinator
	if out := s.must(append(login2, "ls")...); !strings.Contains(out, run) {
		t.Errorf("drey ls on the second login node prints\n%s", out)
	}
	s.must(append(login2, "up", "slurm", "--workers", "2", "--", "--cpus-per-task=1")...)
	says("2/2", "up")
	if out, err := s.try(append(login2, "down", "--yes")...); err == nil || !strings.Contains(out, "runs on login:") {
		t.Errorf("drey down on the second login node: %v\n%s", err, out)
	}
	if all := provision.List(); len(all) != 1 || all[0].Coordinator != before {
		t.Fatalf("the second login node has changed the cluster: %+v", all)
	}
	s.must(drey, "down", "--yes")
	await(t, "the end of all tasks", func() bool { return s.must("squeue", "--noheader") == "" })
}

// notes returns a job's output without its progress.
func notes(log string) string {
	return regexp.MustCompile(`(?m)^.*"phase".*\n`).ReplaceAllString(log, "")
}
