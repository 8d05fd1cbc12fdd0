//go:build unix

package cluster

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/internal/provision"
)

// newcomer types commands and no flag that names a cluster.
type newcomer struct {
	t    *testing.T
	drey string
}

// tries returns what a command prints, and what it says beside that.
func (n newcomer) tries(args ...string) (out, said string, err error) {
	n.t.Helper()
	return user{}.runs(n.t, "env", append([]string{"-u", "DREY_CLUSTER", "-u", "DREY_CERTS", n.drey}, args...)...)
}

func (n newcomer) must(args ...string) string {
	n.t.Helper()
	out, said, err := n.tries(args...)
	if err != nil {
		n.t.Fatalf("drey %s: %v\n%s", strings.Join(args, " "), err, said)
	}
	return out
}

// cluster returns what is known of the one cluster that there is.
func (n newcomer) cluster() *provision.Cluster {
	n.t.Helper()
	all := provision.List()
	if len(all) != 1 {
		n.t.Fatalf("%d clusters, want 1", len(all))
	}
	return all[0]
}

func TestUp(t *testing.T) {
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(provision.HomeVariable, t.TempDir())
	n := newcomer{t, drey}
	t.Cleanup(func() { _, _, _ = n.tries("down", "--yes") })
	n.must("up", "local", "--workers", "2")
	s := schools{seed: 1, draws: 200}
	run := strings.TrimSpace(n.must(append([]string{"submit"}, s.args()...)...))
	if out := n.must("watch"); !strings.Contains(out, run) || !strings.Contains(out, "done") {
		t.Errorf("drey watch prints\n%s", out)
	}

	before := n.cluster()
	if err := syscall.Kill(before.Coordinator.PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	await(t, "the end of the coordinator", func() bool { return !before.Coordinator.Alive() })
	if _, said, err := n.tries("ls"); err == nil || !strings.Contains(said, "drey up local restarts it") {
		t.Errorf("drey ls without a coordinator: %v\n%s", err, said)
	}
	n.must("up", "local")
	after := n.cluster()
	if after.URL != before.URL || len(after.Workers) != 2 || after.Workers[0] != before.Workers[0] {
		t.Errorf("drey up again: %+v, want the workers and the address of %+v", after, before)
	}
	if out := n.must("ls"); !strings.Contains(out, run) {
		t.Errorf("drey ls lacks %s:\n%s", run, out)
	}

	file := filepath.Join(after.Dir(), "cluster.json")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, bytes.Replace(text, []byte(`"version": "`), []byte(`"version": "before `), 1), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.must("up", "local")
	if before, after = after, n.cluster(); before.Coordinator.Alive() || before.Workers[0].Alive() || len(after.Workers) != 2 {
		t.Errorf("after an upgrade processes of the version before run: %+v", after)
	}
	before = after
	n.must("up", "local", "--workers", "1", "--engine", "wasm")
	if after = n.cluster(); len(after.Workers) != 1 || before.Workers[0].Alive() || before.Workers[1].Alive() || after.Workers[0].Engine != "wasm" {
		t.Errorf("after --workers 1 --engine wasm there are %+v; those before run: %v, %v", after.Workers, before.Workers[0].Alive(), before.Workers[1].Alive())
	}
	if before = after; n.must("up", "local") == "" || n.cluster().Workers[0] != before.Workers[0] {
		t.Errorf("drey up again started another worker than %+v", before.Workers[0])
	}

	if _, said, err := n.tries("down"); err == nil || !strings.Contains(said, run) {
		t.Errorf("drey down with draws that nobody has fetched: %v\n%s", err, said)
	}
	dir := filepath.Join(t.TempDir(), "run")
	n.must("pull", run, dir)
	if export(t, dir) != s.alone(t) {
		t.Error("other draws than those of a run of one process")
	}
	late := strings.TrimSpace(n.must("submit", "eight-schools", "--warmup", "1000000"))
	await(t, "the run's directory", func() bool {
		_, err := os.Stat(filepath.Join(after.Runs(), late, "run.json"))
		return err == nil
	})
	if _, said, err := n.tries("down"); err == nil || !strings.Contains(said, late) || strings.Contains(said, run) {
		t.Errorf("drey down with a run in warmup, and one that was fetched: %v\n%s", err, said)
	}
	n.must("down", "--yes")
	if _, err := os.Stat(after.Dir()); !os.IsNotExist(err) || after.Coordinator.Alive() || after.Workers[0].Alive() {
		t.Errorf("drey down leaves a process or %s: %v", after.Dir(), err)
	}
}
