package local

import (
	"context"
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

// migrate migrates a run that another version of drey began to this one. No worker is active: any leases belong to a
// process that was killed.
func (r *session) migrate(ctx context.Context) error {
	var release *coordinator.Release
	var move *coordinator.Move
	var broken error
	r.machine.View(func(m *coordinator.Machine) {
		w, _ := m.Worker(workerName)
		release = &coordinator.Release{Worker: workerName, Leases: w.Held}
		move = m.MoveTo(coordinator.RunID(r.id), worker.Class(r.plan.Engines.Main, build.Drey()), func(pack uint32) (least, most uint64) {
			least, most, err := r.partialDraws(m, pack)
			broken = errors.Join(broken, err)
			return least, most
		})
	})
	if move == nil || broken != nil {
		return broken
	}
	for _, cmd := range []coordinator.Command{release, move} {
		out, err := r.machine.Propose(ctx, cmd)
		if err != nil {
			return err
		}
		if out.Code != coordinator.OK && cmd == coordinator.Command(move) {
			return errors.New(out.Reason)
		}
	}
	return nil
}

// partialDraws returns the smallest and largest number of draws that a pack's chains have in its partial sampling block.
func (r *session) partialDraws(m *coordinator.Machine, pack uint32) (least, most uint64, err error) {
	s, _ := m.Standing(coordinator.Tenure{Run: coordinator.RunID(r.id), Pack: pack})
	cut, err := r.cuts.Kept(transport.PackID(pack), uint64(s.Blocks), transport.Digest(s.Prev))
	if err != nil || cut == nil || cut.Content.Warmup {
		return 0, 0, err
	}
	return uint64(slices.Min(cut.Have)), uint64(slices.Max(cut.Have)), nil
}

// makers returns the versions that contributed draws, if there were several.
func (r *session) makers() []store.Maker {
	var ending sink.Ending
	r.machine.View(func(m *coordinator.Machine) { _, ending, _ = shell.LedgerOf(m, coordinator.RunID(r.id)) })
	return ending.MadeBy
}
