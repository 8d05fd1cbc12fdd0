//go:build unix

package provision

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// fromLogin1 returns a cluster whose coordinator was started on another machine, and the listener at its address.
func fromLogin1(t *testing.T) (*Cluster, net.Listener) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	c := &Cluster{
		dir: t.TempDir(), Called: time.Now(), Version: "v1", URL: "tls://" + l.Addr().String(), Address: "127.0.0.1",
		Machine: "login1.example", Coordinator: Process{os.Getpid(), "another boot"}, Slurm: &Slurm{Crew: Crew{Workers: 1}},
	}
	if err := c.save(); err != nil {
		t.Fatal(err)
	}
	return c, l
}

// holdLog locks the coordinator's Raft log, as its process does.
func holdLog(t *testing.T, c *Cluster) {
	t.Helper()
	dir := filepath.Join(c.path(dataDir), "raft")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(filepath.Join(dir, "raft.db"))
	if err != nil || syscall.Flock(int(f.Fd()), syscall.LOCK_EX) != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
}

func TestOtherLoginNode(t *testing.T) {
	for name, x := range map[string]struct {
		change          func(*Cluster, net.Listener)
		here, reachable string // the errors' text
	}{
		"it answers":           {func(*Cluster, net.Listener) {}, "runs on login1.example", ""},
		"of an earlier drey":   {func(c *Cluster, _ net.Listener) { c.Machine = "" }, "runs on 127.0.0.1", ""},
		"it listens there":     {func(c *Cluster, _ net.Listener) { c.Address = ""; holdLog(t, c) }, "runs on login1.example", "runs on login1.example"},
		"it can't be dialled":  {func(c *Cluster, _ net.Listener) { c.URL = "tls://127.0.0.1:99999" }, "moves the coordinator here", "does not answer"},
		"it has ended":         {func(_ *Cluster, l net.Listener) { _ = l.Close() }, "", "has ended"},
		"a laptop was renamed": {func(c *Cluster, _ net.Listener) { c.Address = "" }, "", "has ended"},
		"this one rebooted":    {func(c *Cluster, _ net.Listener) { c.Machine = hostName() }, "", "has ended"},
	} {
		c, l := fromLogin1(t)
		x.change(c, l)
		for want, err := range map[*string]error{&x.here: c.RequireHere(), &x.reachable: c.RequireReachable()} {
			if (err == nil) != (*want == "") || err != nil && !strings.Contains(err.Error(), *want) {
				t.Errorf("%s: %v, want %q", name, err, *want)
			}
		}
	}
}

// TestUpOnOtherLoginNode: workers are added, and nothing starts a second coordinator.
func TestUpOnOtherLoginNode(t *testing.T) {
	c, _ := fromLogin1(t)
	bin := fakeSlurm(t)
	daemon := func(args ...string) *exec.Cmd {
		if args[0] != "worker" {
			t.Errorf("a %s is started", args[0])
		}
		return exec.Command("false", args...)
	}
	want := Tasks{Version: "v1", Program: filepath.Join(bin, "sbatch")}
	if err := c.UpSlurm(t.Context(), want, daemon); err != nil || len(c.Slurm.Jobs) != 1 {
		t.Errorf("jobs %v (%v), want one", c.Slurm.Jobs, err)
	}
	want.Version = "v2"
	_, local := c.Up(t.Context(), Crew{}, "v1", daemon)
	for _, err := range []error{local, c.UpSlurm(t.Context(), want, daemon), c.UpSSH(t.Context(), SSH{}, daemon, func(string) {})} {
		if err == nil || !strings.Contains(err.Error(), "runs on login1.example") {
			t.Errorf("got %v, want the coordinator's machine", err)
		}
	}
	if now, err := open(c.dir); err != nil || now.Coordinator.Began != "another boot" || now.Version != "v1" {
		t.Errorf("the cluster is now %+v (%v)", now, err)
	}
}

// TestMovedCoordinator: a coordinator that restarts on another login node gets that node's address.
func TestMovedCoordinator(t *testing.T) {
	c, _ := fromLogin1(t)
	c.Address = c.Machine
	if err := c.ensureReachable(Tasks{Version: "v1"}); err != nil || c.Address != hostName() {
		t.Errorf("address %q (%v), want %q", c.Address, err, hostName())
	}
}
