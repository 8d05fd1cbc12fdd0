package store

import (
	"os"
	"time"
)

// Windows refuses to replace or remove a file that is open, and to open one that is being replaced or removed. Readers
// of a run, virus scanners and search indexers all open its files for a moment, which must not end the run.

const (
	busyTimeout = 2 * time.Second // as in Go's cmd/internal/robustio, which has the same purpose
	busyPause   = 3 * time.Millisecond
)

// whileBusy repeats a file operation while it fails for that reason, for at most busyTimeout.
func whileBusy(op func() error) error {
	for began := time.Now(); ; time.Sleep(busyPause) {
		if err := op(); !isBusy(err) || time.Since(began) > busyTimeout {
			return err
		}
	}
}

// openFile is os.Open for a file that a writer may be replacing or removing.
func openFile(path string) (f *os.File, err error) {
	err = whileBusy(func() error {
		f, err = os.Open(path)
		return err
	})
	return f, err
}

// readFile is os.ReadFile for such a file.
func readFile(path string) (b []byte, err error) {
	err = whileBusy(func() error {
		b, err = os.ReadFile(path)
		return err
	})
	return b, err
}
