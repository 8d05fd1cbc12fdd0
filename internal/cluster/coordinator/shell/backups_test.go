package shell

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/backup"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// TestFollowerBackups checks that a coordinator that has not stored an object itself backs it up and restores it, and
// that it deletes a backup only when an up-to-date ledger does not refer to it.
func TestFollowerBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		server, err := memory.New(transport.DefaultLimits())
		must(err)
		bus := server.Connect()
		inputs := bus.Objects(transport.Inputs)
		name, err := inputs.Put(t.Context(), []byte("program"))
		must(err)
		disk, err := backup.Open(t.TempDir(), store.OS{})
		must(err)
		m, program := new(coordinator.Machine), transport.Object{Digest: name, Size: 7}
		runs := &catalog{view: func(f func(*coordinator.Machine)) { f(m) }, decisions: map[transport.RunID][]*transport.Decision{}}
		runs.manifests = map[transport.RunID]*submission{"r": {submit: &transport.Submit{}, manifest: &transport.Manifest{Program: program}}}
		r := &reconciler{catalog: runs, unreadable: &unreadable{}, backups: &backupGroup{disk: disk, bus: bus}, log: slog.New(slog.DiscardHandler), current: time.Now()}
		began := time.Now()
		passes := func(n int, led bool) {
			for range n {
				if time.Sleep(backupInterval); led {
					m.Apply(&coordinator.Tick{Term: 1, Total: uint64(time.Since(began).Milliseconds())})
				}
				must(r.pass(t.Context()))
			}
		}
		m.Apply(&coordinator.Submit{Run: "r", Spec: coordinator.Spec{Packs: 1, BlockDraws: 1, Draws: 1, LeaseMillis: 60_000, Manifest: []byte{1}}})
		m.Apply(&coordinator.Register{Worker: "w", Class: "c"})
		m.Apply(&coordinator.Acquire{Worker: "w", Number: 1, Want: 1})
		passes(1, true)
		must(inputs.Delete(t.Context(), name))
		passes(1, true)
		must(transport.There(t.Context(), inputs, program))

		m = new(coordinator.Machine) // as after a restart without a quorum
		passes(30, false)
		if _, kept := disk.Read(name); !kept {
			t.Error("a backup was deleted before the log was replayed")
		}
		passes(30, true)
		if _, kept := disk.Read(name); kept {
			t.Error("a backup that no run refers to is still there")
		}
	})
}
