package shelltest

import "github.com/drey-sampler/drey/internal/store"

// Unsynced is a file system that never syncs, for tests without power failures.
type Unsynced struct{ store.OS }

// Create implements store.FS.
func (Unsynced) Create(path string) (store.File, error) {
	f, err := store.OS{}.Create(path)
	return unsyncedFile{f}, err
}

// SyncDir implements store.FS.
func (Unsynced) SyncDir(string) error { return nil }

type unsyncedFile struct{ store.File }

func (unsyncedFile) Sync() error { return nil }
