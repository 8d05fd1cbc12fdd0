package dirlock

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	beatInterval = time.Second
	// SilentTime is how long a holder may be silent before it can be replaced. It allows for a file server that stalls.
	SilentTime = 20 * time.Second
	// minWatch is how long even an old lease is watched, because the file server's clock may be behind this machine's.
	minWatch     = 3 * beatInterval
	pollInterval = beatInterval / 10
)

const (
	heartbeatFile = "heartbeat"
	leasePrefix   = "lease_"
	revokedPrefix = "revoked_"
)

// lease is the path of a holder's private directory. Its name identifies the process, and is never used again.
type lease string

func newLease(dir string) lease {
	return lease(filepath.Join(dir, Folder, fmt.Sprintf("%s%.10s_%s", leasePrefix, rand.Text(), self().encode())))
}

// dir returns the locked directory.
func (l lease) dir() string { return filepath.Dir(filepath.Dir(string(l))) }

func (l lease) process() process {
	_, text, _ := strings.Cut(strings.TrimPrefix(filepath.Base(string(l)), leasePrefix), "_")
	return decodeProcess(text)
}

// leases lists the leases on a directory.
func leases(dir string) (out []lease, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, Folder))
	if isGone(err) {
		return nil, nil
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), leasePrefix) {
			out = append(out, lease(filepath.Join(dir, Folder, e.Name())))
		}
	}
	return out, err
}

// isGone reports whether an error says that a file was removed, here or by another NFS client.
func isGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESTALE) }

// heartbeat is the content of heartbeatFile.
type heartbeat struct {
	count      int
	fileLocked bool // the holder has a file lock that other processes on its machine can see
}

// write overwrites the heartbeat in place, which needs no space. Closing the file sends it to an NFS server.
func (l lease) write(beat heartbeat) error {
	f, err := os.OpenFile(filepath.Join(string(l), heartbeatFile), os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f, "%d %5t\n", beat.count, beat.fileLocked)
	return errors.Join(err, f.Close())
}

// read returns the last heartbeat, which is zero before the first, and its time. Opening a file, unlike stat, makes an
// NFS client revalidate its cache.
func (l lease) read() (beat heartbeat, written time.Time, err error) {
	f, err := os.Open(filepath.Join(string(l), heartbeatFile))
	if err != nil {
		f, err = os.Open(string(l))
	}
	if err != nil {
		return beat, written, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return beat, written, err
	}
	text, _ := io.ReadAll(f)
	_, _ = fmt.Sscan(string(text), &beat.count, &beat.fileLocked)
	return beat, info.ModTime(), nil
}

// liveness is what this machine's kernel knows about a holder.
type liveness int

const (
	unknown liveness = iota
	exists           // but may be suspended
	ended
)

func (l lease) liveness(beat heartbeat) liveness {
	switch p := l.process(); {
	case p.hasEnded():
		return ended
	case !beat.fileLocked || !p.isOnThisMachine():
		return unknown
	case StaysLocked(filepath.Join(l.dir(), File), probeTime):
		return exists
	}
	return ended // also in another container, before a reboot, or if the directory is a copy
}

// awaitExpiry waits until a lease is gone or may be revoked. It returns an *InUseError at a sign of life.
func (l lease) awaitExpiry(evenSuspended bool) error {
	first, written, _ := l.read() // an error recurs below
	// Counting the pauses leaves out any time for which a scheduler has suspended both processes.
	for left := SilentTime - min(max(time.Since(written), 0), SilentTime-minWatch); left > 0; left -= pollInterval {
		beat, _, err := l.read()
		if isGone(err) {
			return nil
		}
		if err != nil {
			return err
		}
		switch state := l.liveness(beat); {
		case state == ended:
			return nil
		case beat.count > first.count, state == exists && !evenSuspended:
			return &InUseError{l.process().String()}
		}
		time.Sleep(pollInterval)
	}
	return nil
}

// revokeAttempts bounds the attempts to delete a lease whose holder keeps creating files.
const revokeAttempts = 10

// revoke deletes a lease. Renaming it would not stop an NFS client that has cached the directory's handle.
func (l lease) revoke() error {
	folder := filepath.Dir(string(l))
	entries, _ := os.ReadDir(folder)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), revokedPrefix) {
			_ = os.RemoveAll(filepath.Join(folder, e.Name())) // the next call tries again
		}
	}
	for attempt := range revokeAttempts {
		time.Sleep(time.Duration(attempt) * time.Millisecond)
		if err := os.RemoveAll(string(l)); err == nil {
			return nil
		}
	}
	// NFS and FUSE can't delete a file that is open on this machine. Its processes do see a rename at once.
	if err := os.Rename(string(l), filepath.Join(folder, revokedPrefix+rand.Text())); !isGone(err) {
		return err
	}
	return nil
}
