// Package backup keeps durable copies of the bus's objects on a coordinator's disk. NATS acknowledges an object before
// it syncs it, so a power cut can take one that the ledger already refers to.
package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Store is a directory of objects, each in a file that is named by its digest. It is safe for concurrent use.
type Store struct {
	dir    string
	fs     store.FS
	writes atomic.Uint64 // numbers the temporary files

	mu   sync.Mutex                     // guards the field below, and the names in dir
	used map[transport.Digest]time.Time // when each object was last written or touched
}

// Open opens or creates a store, and removes the remains of interrupted writes.
func Open(dir string, fsys store.FS) (*Store, error) {
	if err := errors.Join(fsys.Mkdir(dir), fsys.SyncDir(filepath.Dir(dir))); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	s := &Store{dir: dir, fs: fsys, used: map[transport.Digest]time.Time{}}
	for _, e := range entries {
		if name, err := hex.DecodeString(e.Name()); err == nil && len(name) == len(transport.Digest{}) {
			s.used[transport.Digest(name)] = time.Now()
		} else if filepath.Ext(e.Name()) == tempSuffix {
			if err := fsys.Remove(filepath.Join(dir, e.Name())); err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

const tempSuffix = ".tmp"

func (s *Store) path(name transport.Digest) string { return filepath.Join(s.dir, name.String()) }

// Touch marks an object as in use, and reports whether the store has it.
func (s *Store) Touch(name transport.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, has := s.used[name]
	if has {
		s.used[name] = time.Now()
	}
	return has
}

// Write returns once an object is durable.
func (s *Store) Write(data []byte) error {
	name := transport.DigestOf(data)
	if s.Touch(name) {
		return nil
	}
	temp := fmt.Sprintf("%s.%d%s", s.path(name), s.writes.Add(1), tempSuffix)
	f, err := s.fs.Create(temp)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = s.install(temp, name)
	}
	if err != nil {
		_ = s.fs.Remove(temp) // otherwise the next Open does
	}
	return err
}

// install gives a synced file its name.
func (s *Store) install(temp string, name transport.Digest) error {
	s.mu.Lock()
	err := s.fs.Rename(temp, s.path(name))
	delete(s.used, name) // so that Prune leaves it alone until it is durable
	s.mu.Unlock()
	if err == nil {
		err = s.fs.SyncDir(s.dir)
	}
	if err == nil {
		s.mu.Lock()
		s.used[name] = time.Now()
		s.mu.Unlock()
	}
	return err
}

// Read returns an object, or false if the store has no intact copy. It forgets a damaged one, which Write then replaces.
func (s *Store) Read(name transport.Digest) ([]byte, bool) {
	data, err := os.ReadFile(s.path(name))
	if err == nil && transport.DigestOf(data) == name {
		return data, true
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.used, name)
	}
	return nil, false
}

// Prune removes the objects that have not been written or touched since a time.
func (s *Store) Prune(before time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, used := range s.used {
		if !used.Before(before) {
			continue
		}
		if err := s.fs.Remove(s.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		delete(s.used, name)
	}
	return nil
}

// Over returns a bucket whose Put also writes to the store, and whose Get prefers the store's copy.
func (s *Store) Over(bucket transport.Objects) transport.Objects {
	return backedUp{bucket, s}
}

type backedUp struct {
	transport.Objects
	disk *Store
}

func (b backedUp) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	if err := b.disk.Write(data); err != nil {
		return transport.Digest{}, transport.Errorf(transport.Unavailable, "back up", "%w", err)
	}
	return b.Objects.Put(ctx, data)
}

func (b backedUp) Get(ctx context.Context, name transport.Digest, limit int64) ([]byte, error) {
	if data, ok := b.disk.Read(name); ok && int64(len(data)) <= limit {
		return data, nil
	}
	return b.Objects.Get(ctx, name, limit)
}

// Copy makes an object of a bucket durable, unless the store has it.
func (s *Store) Copy(ctx context.Context, bucket transport.Objects, x transport.Object) error {
	if s.Touch(x.Digest) {
		return nil
	}
	data, err := bucket.Get(ctx, x.Digest, int64(x.Size))
	if err != nil {
		return err
	}
	if err := s.Write(data); err != nil {
		return transport.Errorf(transport.Unavailable, "back up", "%w", err)
	}
	return nil
}
