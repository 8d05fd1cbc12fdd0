package client

// This file downloads a run by transport.ReadFile, as the files of a snapshot (store.Snapshot).

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"sync"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Resource bounds on a download.
const (
	parallelFiles   = 4 // each has one chunk under way
	maxListingBytes = 1 << 30
	// maxSnapshots bounds the restarts. Compaction causes one, and so does each change of leader.
	maxSnapshots = 20
)

// stagingFolder, within the destination, holds the files until all are there.
const stagingFolder = ".drey-fetch"

// Wanted is the part of a run to download. Its zero value is all of it.
type Wanted struct {
	Only  *transport.Excerpt // if not nil, the download has at least the parts that it names
	Draws int                // if not 0, the most sampling draws per chain
}

// Pull downloads a run, up to its current ledger, into a directory for the user to keep. Its draws are verified, and are
// in segments that hold no others. If only is not nil, it has at least the parts that it names. dir must be empty or not
// exist. If the coordinator's copy is damaged, dir gets that, and the error says so.
func (c *Client) Pull(ctx context.Context, run transport.RunID, only *transport.Excerpt, dir string) error {
	_, err := c.download(ctx, run, Wanted{Only: only}, dir, true)
	return err
}

// Download is like Pull for a directory that only drey reads, and so leaves the files as the coordinator stores them. It
// returns the sampling draws that every chain has.
func (c *Client) Download(ctx context.Context, run transport.RunID, w Wanted, dir string) (draws int, err error) {
	return c.download(ctx, run, w, dir, false)
}

func (c *Client) download(ctx context.Context, run transport.RunID, w Wanted, dir string, keep bool) (draws int, err error) {
	if entries, err := desktop.ReadDir(dir); err == nil && len(entries) > 0 {
		return 0, fmt.Errorf("%s is not empty: choose another directory", dir)
	}
	if w.Only != nil && w.Only.Checkpoints {
		return 0, c.pullCheckpoints(ctx, run, dir)
	}
	staging := filepath.Join(dir, stagingFolder)
	defer func() { err = errors.Join(err, os.RemoveAll(staging)) }()
	t := &transfer{c: c, dir: filepath.Join(staging, "stored"), have: map[string]store.ListedFile{}}
	if err := t.run(ctx, transport.ReadFile{Run: run, Only: w.Only, Draws: uint64(w.Draws)}); err != nil {
		return 0, err
	}
	t.finish(ctx)
	from, names := t.dir, t.names()
	var damage error
	if keep {
		if from, names, damage, err = flatten(from, names); err != nil {
			return 0, err
		}
	}
	for _, name := range names {
		if err := (store.OS{}).Rename(filepath.Join(from, name), filepath.Join(dir, name)); err != nil {
			return 0, err
		}
	}
	if damage != nil {
		return 0, fmt.Errorf("the coordinator's copy of run %s is damaged: %w. Restore its folder there from a copy; "+
			"drey summary and drey export read the intact draws in %s", run, damage, dir)
	}
	return t.listing.Draws, nil
}

// flatten verifies downloaded files. If they need a ledger, it copies the draws that count to segments in a directory
// beside theirs. It returns the directory and the names of the files to keep, and the first damage in them.
func flatten(dir string, names []string) (_ string, _ []string, damage, err error) {
	r, err := store.OpenWhole(dir)
	if err == nil {
		defer func() { err = errors.Join(err, r.Close()) }()
		damage = r.Damage()
	} else {
		damage = err
	}
	if d, ok := errors.AsType[*store.Damage](damage); ok && len(d.Faults) > 0 {
		return dir, names, errors.New(d.Faults[0]), nil
	}
	if err != nil || !store.HasLedger(dir) {
		return dir, names, nil, err
	}
	flat := filepath.Join(filepath.Dir(dir), "flat")
	names, err = r.Compact(flat, store.Options{})
	return flat, names, nil, err
}

// transfer copies the files of a snapshot to a directory.
type transfer struct {
	c       *Client
	dir     string
	request transport.ReadFile // names the snapshot
	listing store.Listing

	mu       sync.Mutex                  // guards the fields below
	have     map[string]store.ListedFile // the complete files, also of earlier snapshots
	progress Fetching
}

// run takes snapshots until it has all files of one.
func (t *transfer) run(ctx context.Context, first transport.ReadFile) error {
	for n := 1; ; n++ {
		first.Command = t.c.command()
		chunk, err := askLonger[*transport.Chunk](ctx, t.c, &first, preparingTimeout, maxPullTimeout)
		if err != nil {
			return err
		}
		t.request = transport.ReadFile{Command: first.Command, Run: first.Run, Snapshot: chunk.Snapshot}
		err = t.copySnapshot(ctx, chunk)
		// The snapshot has gone, or a chunk was damaged on its way.
		if kind := transport.KindOf(err); kind != transport.NotFound && kind != transport.Corrupt {
			return err
		}
		if n == maxSnapshots {
			return fmt.Errorf("the download of %s had to start again %d times: %w", first.Run, n, err)
		}
	}
}

// copySnapshot makes the directory a copy of the snapshot whose listing begins with a chunk.
func (t *transfer) copySnapshot(ctx context.Context, first *transport.Chunk) error {
	if first.Size > maxListingBytes {
		return transport.Errorf(transport.Invalid, "pull", "the list of the run's files has %d bytes, at most %d are read", first.Size, maxListingBytes)
	}
	var text bytes.Buffer
	if err := t.copyFile(ctx, &text, 0, first); err != nil {
		return err
	}
	t.listing = store.Listing{}
	if err := json.Unmarshal(text.Bytes(), &t.listing); err != nil {
		return transport.Errorf(transport.Invalid, "pull", "the list of the run's files: %w", err)
	}
	missing, err := t.prune()
	if err != nil {
		return err
	}
	workers := parallelFiles
	if t.listing.Rewritten {
		workers = 1
	}
	return concurrent.For(workers, len(missing), func(_, i int) error { return t.save(ctx, missing[i]) })
}

// prune deletes the files of earlier snapshots that this one does not have, and returns the indices of those to copy.
func (t *transfer) prune() (missing []int, err error) {
	kept := map[string]store.ListedFile{}
	t.progress = Fetching{}
	for i, f := range t.listing.Files {
		if err := checkName(f.Name); err != nil {
			return nil, err
		}
		if f.Text == nil {
			t.progress.Of += uint64(f.Size)
		}
		if old := t.have[f.Name]; f.Version != "" && old.Version == f.Version && old.Size == f.Size {
			kept[f.Name] = old
			t.progress.Come += uint64(f.Size)
		} else {
			missing = append(missing, i)
		}
	}
	t.have = kept
	if err := os.MkdirAll(t.dir, 0o755); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(t.dir)
	for _, e := range entries {
		if _, ok := kept[e.Name()]; !ok {
			err = errors.Join(err, os.Remove(filepath.Join(t.dir, e.Name())))
		}
	}
	return missing, err
}

// save writes the file with index i in the listing.
func (t *transfer) save(ctx context.Context, i int) error {
	f := t.listing.Files[i]
	path := filepath.Join(t.dir, f.Name)
	if f.Text != nil {
		return os.WriteFile(path, f.Text, 0o666)
	}
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	if err := errors.Join(t.copyFile(ctx, out, uint32(i+1), nil), out.Close()); err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.have[f.Name] = f
	return nil
}

// copyFile writes a file to w, and verifies each chunk's digest. chunk is its first, or nil.
func (t *transfer) copyFile(ctx context.Context, w io.Writer, file uint32, chunk *transport.Chunk) (err error) {
	m := t.request
	m.File = file
	for size := uint64(math.MaxUint64); m.Offset < size; chunk = nil {
		if chunk == nil {
			if chunk, err = askLonger[*transport.Chunk](ctx, t.c, &m, pullTimeout, maxPullTimeout); err != nil {
				return err
			}
		}
		if m.Offset == 0 {
			size = chunk.Size
		}
		data := chunk.Data.Inline
		fits := chunk.Size == size && uint64(len(data)) <= size-m.Offset && (len(data) > 0 || size == 0)
		if !fits || transport.DigestOf(data) != chunk.Data.Digest {
			return transport.Errorf(transport.Corrupt, "pull", "the chunk at byte %d has the wrong size or digest", m.Offset)
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
		m.Offset += uint64(len(data))
		if file > 0 {
			t.count(len(data))
		}
	}
	return nil
}

// count reports that more bytes have arrived.
func (t *transfer) count(bytes int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.progress.Come = min(t.progress.Come+uint64(bytes), t.progress.Of)
	t.c.reportProgress(t.progress)
}

func (t *transfer) names() (names []string) {
	for _, f := range t.listing.Files {
		names = append(names, f.Name)
	}
	return names
}

// finish releases the snapshot. If that fails, it expires, and the cluster keeps the run as one that nobody has fetched.
func (t *transfer) finish(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	m := t.request
	m.Finished = true
	_, _ = transport.Ask[*transport.Chunk](ctx, t.c.transport, &m)
}
