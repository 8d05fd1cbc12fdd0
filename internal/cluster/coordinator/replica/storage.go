package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/dirlock"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

// storage is a Store in a locked directory: bbolt, which can't be opened without flock, or a plainLog.
// It acknowledges no entry or vote that a successor could lack.
type storage struct {
	Store
	lock     *dirlock.Lock
	makeRoom func() bool // Config.MakeRoom

	mu sync.Mutex // held during a write
}

// openStorage locks a coordinator's directory and opens its log.
func openStorage(cfg Config) (*storage, error) {
	lock, err := dirlock.Acquire(cfg.Dir)
	if err == nil {
		var b Store
		if b, err = openBackend(LogPath(cfg.Dir), lock, cfg.PlainLog); err == nil {
			return &storage{Store: b, lock: lock, makeRoom: cfg.MakeRoom}, nil
		}
		err = errors.Join(err, lock.Release())
	}
	if _, busy := errors.AsType[*dirlock.InUseError](err); busy || errors.Is(err, berrors.ErrTimeout) {
		return nil, fmt.Errorf("%s is in use by another coordinator: stop it, or choose another directory", cfg.Dir)
	}
	return nil, fmt.Errorf("open %s in %s: %w", logFile, cfg.Dir, err)
}

func openBackend(path string, lock *dirlock.Lock, wantsPlain bool) (Store, error) {
	if !lock.Broken && dirlock.StaysLocked(path, lockTimeout) { // by an earlier release, which has no lease
		return nil, berrors.ErrTimeout
	}
	if wantsPlain || !lock.HasFileLock() || isPlainLog(path) {
		return openPlainLog(path, lock.Fence)
	}
	if lock.Inherited {
		if err := errors.Join(lock.Detach(path), store.OS{}.SyncDir(filepath.Dir(path))); err != nil {
			return nil, err
		}
	}
	open := func(path string, flag int, mode fs.FileMode) (*os.File, error) {
		f, err := os.OpenFile(path, flag, mode)
		if lost := lock.Check(); err == nil && lost != nil { // the file may be a successor's
			return nil, errors.Join(lost, f.Close())
		}
		return f, err
	}
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{Timeout: lockTimeout, OpenFile: open}})
}

// write makes one change. Because of the first check, at most one change overlaps a successor's copy of the file, which
// is then what a crash could have left. Because of the second, a change that the copy may lack is not acknowledged.
func (s *storage) write(change func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		if err := s.lock.Check(); err != nil {
			return err
		}
		err := change()
		if err == nil {
			return s.lock.Check()
		}
		cause := trouble.Of(err)
		full := cause != nil && cause.Kind == trouble.Disk
		if !full || s.makeRoom == nil || !s.makeRoom() {
			return s.lock.Explain(err)
		}
	}
}

func (s *storage) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

func (s *storage) StoreLogs(entries []*raft.Log) error {
	return s.write(func() error { return s.Store.StoreLogs(entries) })
}

func (s *storage) DeleteRange(first, last uint64) error {
	return s.write(func() error { return s.Store.DeleteRange(first, last) })
}

func (s *storage) Set(key, value []byte) error {
	return s.write(func() error { return s.Store.Set(key, value) })
}

// SetUint64 hides the loss of the lock, because hashicorp/raft panics if it can't store its term. That is safe: a vote
// also needs Set, and an entry StoreLogs.
func (s *storage) SetUint64(key []byte, value uint64) error {
	if err := s.write(func() error { return s.Store.SetUint64(key, value) }); !errors.Is(err, dirlock.ErrLost) {
		return err
	}
	return nil
}

func (s *storage) Close() error { return errors.Join(s.Store.Close(), s.lock.Release()) }

// Fence returns the fence of the coordinator's directory, which says whether another coordinator has taken it over.
func (r *Replica) Fence() dirlock.Fence {
	if s, ok := r.store.(*storage); ok {
		return s.lock.Fence
	}
	return dirlock.Unfenced
}
