package shell_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestStateLost checks that if the only copy of a pack's state is unreadable, the next worker restarts from an earlier
// block or from the beginning, and the draws equal those of a fault-free run.
func TestStateLost(t *testing.T) {
	for name, all := range map[string]bool{"the last": false, "all": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.start()
				defer c.stop()
				m := smallRun()
				run := c.submit(m)
				_, kill := c.work(shelltest.WorkerConfig{Slots: 3})
				c.until(run, "sampling", func(s *transport.RunStatus) bool {
					return !slices.ContainsFunc(s.Leases, func(l transport.LeaseStatus) bool { return l.Committed < 5 })
				})
				kill()
				mend := damageStates(t, c.path(run), all)
				c.work(shelltest.WorkerConfig{Slots: 3})
				time.Sleep(20 * time.Second)
				if from := map[bool]string{false: "from=4 until=5", true: "from=0 until=5"}[all]; !c.log.has(from) {
					t.Errorf("no pack goes on %s:\n%s", from, c.log.b.String())
				}
				mend() // otherwise the directory is unreadable at the end
				c.ended(run)
				c.check(run, m, 95)
			})
		})
	}
}

// damageStates corrupts a byte of the states in a run's directory, in the last file or in all. The returned function
// restores them.
func damageStates(t *testing.T, dir string, all bool) (mend func()) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "blocks-*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%v: %v", files, err)
	}
	slices.Sort(files)
	if !all {
		files = files[len(files)-1:]
	}
	content := []byte{0xD5, transport.Version, byte(transport.TypeOf(&transport.Content{})), 0} // how each begins
	n, whole := 0, map[string][]byte{}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		whole[name] = slices.Clone(text)
		for at := 0; ; n++ {
			i := bytes.Index(text[at:], content)
			if i < 0 {
				break
			}
			at += i + len(content)
			text[at] ^= 1
		}
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if n == 0 {
		t.Fatalf("no states in %d files", len(files))
	}
	return func() {
		for name, text := range whole {
			if err := os.WriteFile(name, text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}
