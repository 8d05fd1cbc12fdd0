package coordinator

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// MendJournal repairs the journal in dir by truncating it at the first corrupt record or earlier: after the last
// command for which whole reports that all committed blocks are stored. whole is called after every command that can
// change its answer. If there is no such command, the journal is removed. The journal must not be open.
func MendJournal(dir string, fence dirlock.Fence, whole func(*Machine) bool) error {
	j := &Journal{dir: dir, machine: new(Machine)}
	path := filepath.Join(dir, journalFile)
	log, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := j.readSnapshot(); err != nil {
		j.machine, j.index = new(Machine), 0
	}
	good := -1 // length of the valid prefix of the log
	if j.index > 0 && whole(j.machine) {
		good = len(journalMagic)
	}
	if len(log) >= len(journalMagic) && string(log[:len(journalMagic)]) == journalMagic {
		for at := len(journalMagic); at < len(log); {
			n, cmd, index, err := parseRecord(log[at:])
			if err != nil || index > j.index+1 {
				break
			}
			at += n
			if index <= j.index {
				continue
			}
			j.machine.Apply(cmd)
			j.index = index
			if changesLedger(cmd) && len(j.machine.runs) > 0 && whole(j.machine) || good >= 0 && !changesLedger(cmd) && good == at-n {
				good = at
			}
		}
	}
	if good < 0 {
		for _, name := range []string{path, filepath.Join(dir, snapshotFile)} {
			if err := fence.RemoveAll(name); err != nil {
				return err
			}
		}
		return syncDir(dir, (*os.File).Sync)
	}
	if good == len(journalMagic) && good > len(log) {
		return nil // only the snapshot exists
	}
	f, err := fence.OpenFile(path)
	if err == nil {
		err = errors.Join(f.Truncate(int64(good)), f.Close())
	}
	if err != nil {
		return fmt.Errorf("truncate the log: %w", err)
	}
	return nil
}

// changesLedger reports whether a command can change the set of committed blocks.
func changesLedger(cmd Command) bool {
	switch x := cmd.(type) {
	case *Timed:
		return changesLedger(x.Command)
	case *Commit, *Submit:
		return true
	}
	return false
}
