//go:build unix

package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"net"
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

// servers has machines that ssh reaches, all of them this one: each has a key, and a home of its own.
type servers struct {
	daemon *process
	dir    string
}

func (s servers) home(host string) string { return filepath.Join(s.dir, host) }

// sshServers starts an SSH server at a free port, and has the command ssh know machines there by name.
func sshServers(t *testing.T, hosts ...string) servers {
	t.Helper()
	sshd, err := exec.LookPath("sshd")
	if err != nil {
		sshd, err = exec.LookPath("/usr/sbin/sshd") // which is in the PATH of root alone
	}
	ssh, err2 := exec.LookPath("ssh")
	if err != nil || err2 != nil {
		require.Skip(t, "sshd", "no sshd (Debian's package openssh-server has it)")
	}
	if os.Geteuid() == 0 {
		if err := os.MkdirAll("/run/sshd", 0o755); err != nil { // an empty folder, without which it does not start
			t.Fatal(err)
		}
	}
	s := servers{dir: t.TempDir()}
	address := addresses(t, 1)[0]
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, text string, mode os.FileMode) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	users, config := "", ""
	for _, key := range append([]string{"server"}, hosts...) {
		if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", s.home(key)+".key").CombinedOutput(); err != nil {
			t.Fatalf("ssh-keygen: %v\n%s", err, out)
		}
	}
	for _, h := range hosts {
		if err := os.Mkdir(s.home(h), 0o700); err != nil {
			t.Fatal(err)
		}
		public, err := os.ReadFile(s.home(h) + ".key.pub")
		if err != nil {
			t.Fatal(err)
		}
		users += fmt.Sprintf("command=\"echo Welcome to %s; cd %s && eval \\\"$SSH_ORIGINAL_COMMAND\\\"\" %s", h, s.home(h), public)
		config += fmt.Sprintf("Host %s\nHostName 127.0.0.1\nPort %s\nIdentityFile %s.key\n", h, port, s.home(h))
	}
	write("users", users, 0o600)
	write("config", config+fmt.Sprintf("Host *\nIdentitiesOnly yes\nStrictHostKeyChecking accept-new\nUserKnownHostsFile %s/known\n", s.dir), 0o600)
	write("sshd_config", fmt.Sprintf("ListenAddress %s\nHostKey %s/server.key\nAuthorizedKeysFile %[2]s/users\nPidFile none\nStrictModes no\n", address, s.dir), 0o600)
	write("ssh", fmt.Sprintf("#!/bin/sh\nexec %s -F %s/config \"$@\"\n", ssh, s.dir), 0o700)
	t.Setenv("PATH", s.dir+":"+os.Getenv("PATH"))
	s.daemon = begin(t, exec.Command(sshd, "-D", "-e", "-f", filepath.Join(s.dir, "sshd_config")))
	s.daemon.says(t, "listening on")
	return s
}

// disconnect ends all connections that the server has, as a network does that fails.
func (s servers) disconnect(t *testing.T) {
	t.Helper()
	out, err := exec.Command("ps", "-e", "-o", "pid=,ppid=").Output()
	if err != nil {
		t.Fatal(err)
	}
	ended := 0
	for line := range strings.Lines(string(out)) {
		var pid, parent int
		if _, err := fmt.Sscan(line, &pid, &parent); err == nil && parent == s.daemon.cmd.Process.Pid {
			ended++
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
	if ended < 2 {
		t.Errorf("%d connections, want one to each machine", ended)
	}
}

// TestUpSSH: a run goes on when the connections to its machines are lost and a worker dies, and leaves nothing there.
func TestUpSSH(t *testing.T) {
	s := sshServers(t, "left", "right")
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(provision.HomeVariable, t.TempDir())
	n := newcomer{t, drey}
	t.Cleanup(func() { _, _, _ = n.tries("down", "--yes") })
	if _, said, err := n.tries("up", "ssh", "left", "nowhere.invalid"); err == nil || !strings.Contains(said, "nowhere.invalid: ") || len(provision.List()) > 0 {
		t.Errorf("a machine that is not there: %v\n%s", err, said)
	}
	if out := n.must("up", "ssh", "left", "right"); !strings.Contains(out, "2 workers on 2 machines") {
		t.Errorf("drey up ssh prints %s", out)
	}
	draws := schools{seed: 1, draws: 3000, chains: 8}
	run := strings.TrimSpace(n.must(append([]string{"submit", "--lease", "3s"}, draws.args()...)...))
	s.disconnect(t)
	there, err := provision.At(folder(t, s.home("left")))
	if err != nil || there.Working() != 1 {
		t.Fatalf("%d workers, want 1 (%v)", there.Working(), err)
	}
	if err := syscall.Kill(there.Workers[0].PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	await(t, "the end of a worker", func() bool { return there.Working() == 0 })
	if out := n.must("up"); !strings.Contains(out, "lacks workers") || !strings.Contains(out, "1/2") {
		t.Errorf("drey up prints\n%s", out)
	}
	n.must("up", "ssh")
	if out := n.must("up"); !strings.Contains(out, "2/2") {
		t.Errorf("drey up prints after another drey up ssh\n%s", out)
	}
	n.must("watch", run)
	dir := filepath.Join(t.TempDir(), "run")
	n.must("pull", run, dir)
	if export(t, dir) != draws.alone(t) {
		t.Error("other draws than those of a run of one process")
	}

	n.must("up", "ssh", "right")
	left, right := s.home("left"), s.home("right")
	if entries, err := os.ReadDir(left); err != nil || len(entries) > 0 {
		t.Errorf("a machine that the cluster has no more has %v (%v)", entries, err)
	}
	there, err = provision.At(folder(t, right))
	if err != nil || there.Working() != 1 {
		t.Errorf("%d workers on the machine that stays, want 1 (%v)", there.Working(), err)
	}
	n.must("down")
	if entries, err := os.ReadDir(right); err != nil || len(entries) > 0 || there.Working() > 0 {
		t.Errorf("drey down leaves %v and %d workers (%v)", entries, there.Working(), err)
	}
}

// TestSharedHome: machines with one home folder get one copy of drey, which stays until the last of them leaves.
func TestSharedHome(t *testing.T) {
	s := sshServers(t, "left", "middle", "right")
	drey, err := executable.Drey()
	for _, host := range []string{"middle", "right"} {
		err = errors.Join(err, os.Remove(s.home(host)), os.Symlink(s.home("left"), s.home(host)))
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(provision.HomeVariable, t.TempDir())
	n := newcomer{t, drey}
	t.Cleanup(func() { _, _, _ = n.tries("down", "--yes") })
	var first os.FileInfo
	for _, hosts := range [][]string{{"left", "middle"}, {"middle", "right"}} {
		n.must(append([]string{"up", "ssh"}, hosts...)...)
		copies, _ := filepath.Glob(filepath.Join(s.home("left"), ".drey", "*", "drey"))
		for _, path := range copies {
			info, err := os.Stat(path)
			if first = cmp.Or(first, info); err != nil || !os.SameFile(first, info) {
				t.Errorf("%v: %s is another copy (%v)", hosts, path, err)
			}
		}
		if out := n.must("up"); len(copies) != 2 || !strings.Contains(out, "2/2") {
			t.Errorf("%v: programs %v, and drey up prints\n%s", hosts, copies, out)
		}
	}
	n.must("down")
	if entries, err := os.ReadDir(s.home("left")); err != nil || len(entries) > 0 {
		t.Errorf("drey down leaves %v (%v)", entries, err)
	}
}

// folder returns what the cluster has in a home.
func folder(t *testing.T, home string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(home, ".drey", "*"))
	if err != nil || len(found) != 1 {
		t.Fatalf("%d folders in %s, want 1 (%v)", len(found), home, err)
	}
	return found[0]
}

// TestCoordinatorElsewhere: one of the machines has the coordinator, so that this one is needed for commands alone.
func TestCoordinatorElsewhere(t *testing.T) {
	s := sshServers(t, "left", "right")
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(provision.HomeVariable, t.TempDir())
	n := newcomer{t, drey}
	t.Cleanup(func() { _, _, _ = n.tries("down", "--yes") })
	n.must("up", "ssh", "right", "--coordinator", "left")
	if out := n.must("up"); !strings.Contains(out, "ssh://left") || !strings.Contains(out, "2/2") {
		t.Errorf("drey up prints\n%s", out)
	}
	draws := schools{seed: 1, draws: 500}
	run := strings.TrimSpace(n.must(append([]string{"submit"}, draws.args()...)...))
	n.must("watch", run)
	if _, said, err := n.tries("down"); err == nil || !strings.Contains(said, run) {
		t.Errorf("drey down with draws that nobody has fetched: %v\n%s", err, said)
	}
	dir := filepath.Join(t.TempDir(), "run")
	n.must("pull", run, dir)
	if export(t, dir) != draws.alone(t) {
		t.Error("other draws than those of a run of one process")
	}
	there, err := provision.At(folder(t, s.home("left")))
	if err != nil || syscall.Kill(there.Coordinator.PID, syscall.SIGKILL) != nil {
		t.Fatalf("no coordinator there: %+v, %v", there, err)
	}
	await(t, "the end of the coordinator", func() bool { return !there.Coordinator.Alive() })
	if _, said, err := n.tries("ls"); err == nil || !strings.Contains(said, "drey up ssh repairs it") {
		t.Errorf("drey ls without a coordinator: %v\n%s", err, said)
	}
	n.must("up", "ssh")
	if out := n.must("ls"); !strings.Contains(out, run) {
		t.Errorf("drey ls lacks %s:\n%s", run, out)
	}
	n.must("down")
	for _, host := range []string{"left", "right"} {
		if entries, err := os.ReadDir(s.home(host)); err != nil || len(entries) > 0 {
			t.Errorf("drey down leaves %v on %s (%v)", entries, host, err)
		}
	}
}
