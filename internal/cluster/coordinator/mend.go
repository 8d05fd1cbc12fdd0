package coordinator

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// MendJournal cuts the journal in a directory where it is damaged, or further back: after the last command at which whole, which is called
// after each that may change what it says, reports that all blocks of the machine are stored. Where there is none the journal is removed.
// Nobody has it open.
func MendJournal(dir string, whole func(*Machine) bool) error {
	j := &Journal{dir: dir, machine: new(Machine)}
	path := filepath.Join(dir, journalFile)
	log, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := j.readSnapshot(); err != nil {
		j.machine, j.index = new(Machine), 0
	}
	good := -1 // length of the log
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
			if changes(cmd) && len(j.machine.runs) > 0 && whole(j.machine) || good >= 0 && !changes(cmd) && good == at-n {
				good = at
			}
		}
	}
	if good < 0 {
		for _, name := range []string{path, filepath.Join(dir, snapshotFile)} {
			if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return syncDir(dir, (*os.File).Sync)
	}
	if good == len(journalMagic) && good > len(log) {
		return nil // the snapshot is all there is
	}
	if err := os.Truncate(path, int64(good)); err != nil {
		return fmt.Errorf("cut the log: %w", err)
	}
	return nil
}

// changes reports whether a command may change which blocks the ledger has.
func changes(cmd Command) bool {
	switch x := cmd.(type) {
	case *Timed:
		return changes(x.Command)
	case *Commit, *Submit:
		return true
	}
	return false
}
