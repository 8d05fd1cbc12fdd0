package sink

// This file answers transport.ReadFile: a client reads a snapshot of a run (store.Snapshot) chunk by chunk. Snapshots are
// only in this coordinator's memory. A client whose snapshot has gone, for whatever reason, asks for another.

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io/fs"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Resource bounds on downloads.
const (
	chunkBytes   = transport.MaxInline
	maxDownloads = 16 // further clients wait
	// After preparingTime, a client is told to ask again, so that it soon learns if this coordinator has died.
	preparingTime = 3 * time.Second
	// After downloadLull without a request, a download yields to another one or to compaction. That is longer than a
	// client waits for a lost reply.
	downloadLull = 30 * time.Second
	downloadTTL  = 5 * time.Minute // without a request, after which the snapshot is released
)

// downloads are the open snapshots.
type downloads struct {
	life context.Context // ends when the sink is closed
	end  context.CancelFunc
	work sync.WaitGroup

	mu   sync.Mutex // guards open, and the fields of its elements that say so
	open []*download
}

// download is one client's snapshot of a run.
type download struct {
	id      uint64 // random, so that no other coordinator knows it
	command transport.Command
	run     transport.RunID
	whole   bool // it has all of the run
	end     context.CancelFunc

	ready    chan struct{} // closed once the fields below are set
	ledger   store.Ledger  // from before the snapshot
	snapshot *store.Snapshot
	listing  []byte
	err      error

	reading int       // requests in progress; guarded by downloads.mu
	used    time.Time // when the last one ended; likewise
}

// ReadFile answers a request. fetched says that the client has finished downloading all that the run now has.
func (s *Sink) ReadFile(ctx context.Context, l View, m *transport.ReadFile) (reply *transport.Chunk, fetched bool, err error) {
	d, err := s.joinDownload(l, m)
	if err != nil {
		return nil, false, err
	}
	defer s.downloads.leave(d)
	if !d.await(ctx) {
		return nil, false, errPreparing
	}
	if d.err != nil {
		s.downloads.remove(d)                             // a retry starts afresh
		if transport.KindOf(d.err) == transport.Corrupt { // a client of release 242cea85 would take that for an older coordinator
			return nil, false, readError(d.err)
		}
		return nil, false, d.err
	}
	if m.Finished {
		s.downloads.remove(d)
		now, _, err := l.Ledger(m.Run)
		isCurrent := err == nil && now.Draws == d.ledger.Draws && slices.Equal(now.Heads, d.ledger.Heads)
		return &transport.Chunk{Snapshot: d.id}, d.whole && isCurrent, nil
	}
	data, size, err := d.read(m.File, int64(min(m.Offset, math.MaxInt64)))
	if err != nil {
		s.downloads.remove(d)
		return nil, false, readError(err)
	}
	payload := transport.Payload{Size: uint64(len(data)), Digest: transport.DigestOf(data), Inline: data}
	return &transport.Chunk{Snapshot: d.id, Size: uint64(size), Data: payload}, false, nil
}

var errPreparing = transport.Errorf(transport.Unavailable, "pull", "%s", transport.Preparing)

// readError gives an error of store.Snapshot.Read its kind.
func readError(err error) error {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return transport.Errorf(transport.NotFound, "pull", "the run's files have changed: %w", err)
	case errors.Is(err, fs.ErrInvalid):
		return transport.Errorf(transport.Invalid, "pull", "%w", err)
	}
	return transport.Errorf(transport.Internal, "pull", "on the coordinator, %w", err)
}

// joinDownload returns the download that a request names or starts. The caller must leave it.
func (s *Sink) joinDownload(l View, m *transport.ReadFile) (*download, error) {
	x := &s.downloads
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, d := range x.open {
		if d.command == m.Command && d.run == m.Run && (m.Snapshot == 0 || m.Snapshot == d.id) {
			d.reading++
			return d, nil
		}
	}
	if m.Snapshot != 0 {
		return nil, transport.Errorf(transport.NotFound, "pull", "the coordinator that leads does not have this snapshot of run %s", m.Run)
	}
	if len(x.open) == maxDownloads {
		i := slices.IndexFunc(x.open, func(d *download) bool { return d.idle() >= downloadLull })
		if i < 0 {
			return nil, transport.Errorf(transport.Unavailable, "pull", "%s: waiting for %d other downloads", transport.Preparing, maxDownloads)
		}
		x.open[i].end()
		x.open = slices.Delete(x.open, i, i+1)
	}
	var id [8]byte
	_, _ = rand.Read(id[:]) // it never fails
	life, end := context.WithCancel(x.life)
	d := &download{
		id: binary.LittleEndian.Uint64(id[:]) | 1, command: m.Command, run: m.Run, whole: m.Only == nil && m.Draws == 0,
		end: end, ready: make(chan struct{}), reading: 1,
	}
	x.open = append(x.open, d)
	x.work.Go(func() {
		d.err = s.prepare(life, l, m, d)
		close(d.ready)
		x.expire(life, d)
		if d.snapshot != nil {
			_ = d.snapshot.Close() // it has only read
		}
	})
	return d, nil
}

// prepare takes a download's snapshot. That may outlast many requests, if blocks or inputs must first be fetched.
func (s *Sink) prepare(ctx context.Context, l View, m *transport.ReadFile, d *download) (err error) {
	if d.ledger, _, err = l.Ledger(m.Run); err != nil {
		return err
	}
	if d.snapshot, err = s.snapshot(ctx, l, m.Run, m.Only, store.SnapshotOptions{Draws: m.Draws}); err != nil {
		return err
	}
	listing := d.snapshot.Listing
	listing.Files = slices.Clone(listing.Files)
	for i := range listing.Files {
		if f := &listing.Files[i]; f.Version != "" && s.cfg.Group != nil { // each coordinator puts other blocks in a file
			f.Version += " " + string(s.cfg.Group.Name)
		}
	}
	d.listing, err = json.Marshal(listing)
	return err
}

// await reports whether the download is ready, or becomes so soon.
func (d *download) await(ctx context.Context) bool {
	timeout := time.NewTimer(preparingTime)
	defer timeout.Stop()
	select {
	case <-d.ready:
		return true
	case <-timeout.C:
	case <-ctx.Done():
	}
	return false
}

// read returns a chunk of a file, which is numbered as in transport.ReadFile, and the size of that file.
func (d *download) read(file uint32, offset int64) (data []byte, size int64, err error) {
	if file > 0 {
		return d.snapshot.Read(int(file)-1, offset, chunkBytes)
	}
	size = int64(len(d.listing))
	data = d.listing[min(offset, size):]
	return data[:min(chunkBytes, len(data))], size, nil
}

// idle returns how long the download has been without a request. The caller holds downloads.mu.
func (d *download) idle() time.Duration {
	if d.reading > 0 {
		return 0
	}
	return time.Since(d.used)
}

func (x *downloads) leave(d *download) {
	x.mu.Lock()
	defer x.mu.Unlock()
	d.reading--
	d.used = time.Now()
}

// expire waits until a download has ended or is abandoned, and removes it.
func (x *downloads) expire(life context.Context, d *download) {
	defer x.remove(d)
	for left := downloadTTL; left > 0; {
		select {
		case <-life.Done():
			return
		case <-time.After(left):
		}
		x.mu.Lock()
		left = downloadTTL - d.idle()
		x.mu.Unlock()
	}
}

func (x *downloads) remove(d *download) {
	x.endIf(func(other *download) bool { return other == d })
}

// endAll ends the downloads of a run.
func (x *downloads) endAll(run transport.RunID) {
	x.endIf(func(d *download) bool { return d.run == run })
}

func (x *downloads) endIf(matches func(*download) bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, d := range x.open {
		if matches(d) {
			d.end()
		}
	}
	x.open = slices.DeleteFunc(x.open, matches)
}

// isReading reports whether a client is downloading a run.
func (x *downloads) isReading(run transport.RunID) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.ContainsFunc(x.open, func(d *download) bool { return d.run == run && d.idle() < downloadLull })
}
