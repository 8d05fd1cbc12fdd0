package sink_test

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/monitor"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// interrupt gives every pack a partial block of that many draws and 7 divergences, as an interrupted run does.
func (r *ruled) interrupt(draws int) {
	r.t.Helper()
	out, err := store.OpenBlocks(r.path, len(r.lineages), store.Options{FS: shelltest.Unsynced{}})
	if err != nil {
		r.t.Fatal(err)
	}
	about := out.Run()
	ledger := out.Ledger()
	for p, lineage := range r.lineages {
		first, chains := r.manifest.Pack(transport.PackID(p))
		b := store.Block{
			Pack: uint32(p), Index: uint64(len(lineage)), Previous: lineage[len(lineage)-1], Digest: [32]byte{1, byte(p)}, Chain: int(first), Chains: int(chains),
			Phase: store.Sampling, First: 10 * int64(len(lineage)), Draws: draws, Divergences: 7, State: []byte("state"), Cut: true,
		}
		for _, c := range about.Schema.Columns() {
			if draws > 0 {
				b.Columns = append(b.Columns, make([]byte, b.Chains*draws*c.Elements*c.DType.Size()))
			}
		}
		err = errors.Join(err, out.Write([]store.Block{b}))
		ledger.Heads[p] = store.Head{Blocks: b.Index, Digest: b.Previous}
	}
	if err := errors.Join(err, out.SetLedger(ledger), out.Close()); err != nil {
		r.t.Fatal(err)
	}
}

// TestPartialBlocks checks that the status of a resumed run leaves out the partial blocks, which whole ones will
// replace, and that a Follower reads the draws that they have, if any.
func TestPartialBlocks(t *testing.T) {
	for _, draws := range []int{0, 4} {
		r := newRuled(t)
		r.block(func(p, c, d int) float64 { return float64(p + c + d) })
		r.interrupt(draws)

		var committed uint64
		err := monitor.NewFollower(r.path, 0).Advance(t.Context(), 1, func(s *transport.RunStatus) { committed = s.Committed })
		if want := uint64(4 * (10 + draws)); err != nil || committed != want {
			t.Errorf("with partial blocks of %d draws a follower has %d draws, want %d: %v", draws, committed, want, err)
		}

		s, err := sink.New(sink.Config{
			Path: func(transport.RunID) string { return r.path }, Files: store.Options{FS: shelltest.Unsynced{}}, Log: slog.New(slog.DiscardHandler), Figures: true,
		})
		if err != nil {
			t.Fatal(err)
		}
		var status transport.RunStatus
		if err := errors.Join(s.Describe(t.Context(), r, run, true, &status), s.Close()); err != nil {
			t.Fatal(err)
		}
		if len(status.Chains) != 4 || status.Divergences != 0 {
			t.Errorf("with partial blocks of %d draws the status has %d chains and %d divergences, want 4 and 0", draws, len(status.Chains), status.Divergences)
		}
	}
}
