package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
)

// openRepaired opens a run's files to resume it. If they are damaged or inconsistent, as in a copy taken during the
// run, it rolls back to the last decisions whose blocks are intact. The lost draws are recomputed bit for bit.
func openRepaired(p *prepared.Sampler, dir string) (*store.BlockWriter, *coordinator.Journal, error) {
	w, j, err := openIntact(p, dir)
	if err == nil || !store.IsDamaged(err) || !store.HasBlocks(dir) {
		return w, j, err
	}
	reason := err
	if err := store.Mend(dir, store.Options{}); err != nil {
		return nil, nil, errors.Join(reason, err)
	}
	if w, err = store.OpenBlocks(dir, p.Packs(), store.Options{}); err != nil {
		return nil, nil, errors.Join(reason, err)
	}
	kept, err := openObjectFile(dir, fenceOf(w), (*os.File).Sync)
	if err == nil {
		whole := resumable(w)
		err = coordinator.MendJournal(dir, fenceOf(w), func(m *coordinator.Machine) bool { return whole(m) && kept.has(m) })
		err = errors.Join(err, kept.close())
	}
	if err == nil {
		if j, err = coordinator.OpenJournal(dir, fenceOf(w), (*os.File).Sync); err == nil {
			if err = commitStored(j, w, ""); err == nil {
				holdDraws(j, w)
				return w, j, nil
			}
			err = errors.Join(err, j.Close())
		}
	}
	return nil, nil, errors.Join(reason, err, w.Close())
}

// holdDraws keeps all stored draws visible to readers until the ledger has them again. Runs with a stopping rule are
// exempt, since the rule reads by the ledger.
func holdDraws(j shell.Machine, w *store.BlockWriter) {
	state, known := stateOf(j)
	if !known || state.Spec.CheckEvery > 0 {
		return
	}
	var blocks uint32
	j.View(func(m *coordinator.Machine) { blocks = m.Blocks(state.Run) })
	w.Hold(uint64(blocks))
}

// openIntact opens a run's files if they are intact. If a crash truncated the log, the stored blocks are added to it.
func openIntact(p *prepared.Sampler, dir string) (*store.BlockWriter, *coordinator.Journal, error) {
	w, err := store.OpenBlocks(dir, p.Packs(), store.Options{})
	if err != nil {
		return nil, nil, err
	}
	draws, err := store.OpenWhole(dir)
	if err == nil {
		err = errors.Join(draws.Damage(), draws.Close())
	}
	if err != nil {
		return nil, nil, errors.Join(err, w.Close())
	}
	j, err := coordinator.OpenJournal(dir, fenceOf(w), (*os.File).Sync)
	if err != nil {
		return nil, nil, errors.Join(err, w.Close())
	}
	if _, known := stateOf(j); !known && !w.Fresh() {
		err = fmt.Errorf("%s has draws, but no coordinator.log that records them", dir)
	}
	if err == nil {
		err = commitStored(j, w, "")
	}
	if err == nil {
		var kept *objectFile
		if kept, err = openObjectFile(dir, fenceOf(w), (*os.File).Sync); err == nil {
			j.View(func(m *coordinator.Machine) {
				if err = checkResumable(m, w); err == nil && !kept.has(m) {
					err = fmt.Errorf("%s lacks what its coordinator.log refers to", kept.file.Name())
				}
			})
			err = errors.Join(err, kept.close())
		}
	}
	if err != nil {
		return nil, nil, errors.Join(err, j.Close(), w.Close())
	}
	return w, j, nil
}

// checkResumable returns an error unless all blocks that readers don't have yet are stored, and each pack can resume
// from its last.
func checkResumable(m *coordinator.Machine, w *store.BlockWriter) error {
	stored, read := w.Stored(), w.Ledger().Heads
	for _, run := range m.Runs() {
		state, _ := m.Run(run)
		for i := range state.Packs {
			digests := m.Ledger(run, uint32(i))
			last := len(digests) - 1
			for k := min(int(read[i].Blocks), last); 0 <= k && k <= last; k++ {
				if goesOn, there := stored[digests[k]]; !there || k == last && !goesOn {
					return fmt.Errorf("%s lacks block %d of pack %d, which its coordinator.log has", w.Dir(), k, i)
				}
			}
		}
	}
	return nil
}

// resumable returns a function that reports whether all of a machine's blocks are stored, and each pack can resume from
// its last. The function is incremental: call it repeatedly on one machine as that gains blocks.
func resumable(w *store.BlockWriter) func(*coordinator.Machine) bool {
	stored, seen, lost := w.Stored(), map[uint32]int{}, false
	return func(m *coordinator.Machine) bool {
		goesOn := true
		for _, run := range m.Runs() {
			state, _ := m.Run(run)
			for i := range state.Packs {
				digests := m.Ledger(run, uint32(i))
				for _, d := range digests[seen[uint32(i)]:] {
					_, there := stored[d]
					lost = lost || !there
				}
				seen[uint32(i)] = len(digests)
				goesOn = goesOn && (len(digests) == 0 || stored[digests[len(digests)-1]])
			}
		}
		return goesOn && !lost
	}
}

// commitStored commits stored blocks that follow the ledger's last ones. class is the replay class for a run that has
// none yet.
func commitStored(j shell.Machine, w *store.BlockWriter, class string) error {
	state, known := stateOf(j)
	if !known || state.Status != coordinator.Running {
		return nil
	}
	if state.Class != "" {
		class = state.Class
	}
	stored := make([][][32]byte, len(state.Packs))
	more := false
	j.View(func(m *coordinator.Machine) {
		for i := range stored {
			s, _ := m.Standing(coordinator.Tenure{Run: state.Run, Pack: uint32(i)})
			previous := [32]byte(s.Prev)
			if s.Blocks == 0 {
				previous = [32]byte{} // the store's convention
			}
			stored[i] = w.After(uint32(i), uint64(s.Blocks), previous, matchesLayout(&state))
			more = more || len(stored[i]) > 0
		}
	})
	if !more || class == "" {
		return nil
	}
	now := uint64(time.Now().UnixNano())
	ask := func(cmd coordinator.Command) (coordinator.Result, error) { return j.Propose(context.Background(), cmd) }
	if _, err := ask(&coordinator.Register{Worker: workerName, Incarnation: now, Class: class}); err != nil {
		return err
	}
	out, err := ask(&coordinator.Acquire{Worker: workerName, Incarnation: now, Number: 1, Want: prepared.MaxPacks})
	if err != nil {
		return err
	}
	commit, release := &coordinator.Commit{}, &coordinator.Release{Worker: workerName}
	for _, g := range out.Grants {
		release.Leases = append(release.Leases, g.Tenure)
		commit.Entries = append(commit.Entries, entriesAfter(j, g, stored[g.Pack])...)
	}
	for len(commit.Entries) > 0 {
		n := min(len(commit.Entries), coordinator.MaxBatch)
		if _, err := ask(&coordinator.Commit{Entries: commit.Entries[:n]}); err != nil {
			return err
		}
		commit.Entries = commit.Entries[n:]
	}
	_, err = ask(release)
	return err
}

// matchesLayout returns a function that reports whether a block matches the run's block layout. A run whose log was
// lost may have been extended, which changes the layout.
func matchesLayout(run *coordinator.RunState) func(*store.Block) bool {
	firsts := make([]int64, len(run.Warmup)+1)
	for i, s := range run.Warmup {
		firsts[i+1] = firsts[i] + int64(s.Draws)
	}
	return func(b *store.Block) bool {
		if w := uint64(len(run.Warmup)); b.Index >= w {
			return b.Phase == store.Sampling && b.Draws == int(run.Spec.BlockDraws) && b.First == int64(b.Index-w)*int64(b.Draws)
		}
		return b.Phase == store.Warmup && b.Draws == int(run.Warmup[b.Index].Draws) && b.First == firsts[b.Index]
	}
}

// entriesAfter returns ledger entries for the stored blocks after a grant, up to the next warmup barrier, which needs a
// report.
func entriesAfter(m shell.Machine, g coordinator.Grant, digests [][32]byte) (out []coordinator.Entry) {
	m.View(func(m *coordinator.Machine) {
		previous := g.Prev
		for i, digest := range digests {
			k := g.K + uint32(i)
			if m.Barrier(g.Run, k) {
				return
			}
			taken := uint32(0)
			for _, d := range m.Decisions(g.Run) {
				if d.K < k {
					taken++
				}
			}
			out = append(out, coordinator.Entry{Tenure: g.Tenure, K: k, Prev: previous, Digest: digest, Decisions: taken})
			previous = digest
		}
	})
	return out
}
