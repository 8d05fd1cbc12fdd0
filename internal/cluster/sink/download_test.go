package sink_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// downloading is two coordinators with a run, and a client whose requests go to one of them. It can't reach the object store.
type downloading struct {
	*trio
	transport.Transport
	a, b *sink.Sink

	requests  sync.Mutex // held during a request; guards the fields below
	leader    *sink.Sink
	view      sink.View
	midway    func() // called once, when some files are complete; further requests wait for it
	resumed   chan struct{}
	tamper    func(*transport.ReadFile, *transport.Chunk) error
	chunks    int
	snapshots int
	fetched   bool
}

// startDownloading stores the first blocks of each pack, one to a segment.
func startDownloading(t *testing.T, block uint32, draws uint64, first uint64) (_ *downloading, stop func()) {
	g := newTrio(t, block, draws)
	d := &downloading{trio: g, a: g.open("a"), b: g.open("b"), view: g, resumed: make(chan struct{})}
	d.leader = d.a
	stops := []func(){g.keep(d.a), g.keep(d.b), g.run(func(ctx context.Context) error { return d.a.Serve(ctx, g.bus.Connect(), g) })}
	d.store(0, first)
	return d, func() {
		for _, stop := range slices.Backward(stops) {
			stop()
		}
	}
}

func (d *downloading) store(from, until uint64) {
	for _, b := range d.blocks {
		if from <= b.Index && b.Index < until {
			d.publish([]*transport.Block{b})
			time.Sleep(2 * time.Second)
		}
	}
}

func (d *downloading) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	opened, err := transport.Open(e)
	if err != nil {
		return nil, err
	}
	m := opened.(*transport.ReadFile)
	d.requests.Lock()
	if m.Snapshot == 0 {
		d.snapshots++
	}
	if m.File > 0 {
		d.chunks++
	}
	midway, isMidway, isLater := d.midway, m.File > 0 && d.chunks == 6, d.chunks >= 6
	d.requests.Unlock() // midway sleeps, and virtual time stands still while a goroutine waits for a mutex
	switch {
	case midway == nil:
	case isMidway:
		midway()
		close(d.resumed)
	case isLater:
		<-d.resumed
	}
	d.requests.Lock()
	defer d.requests.Unlock()
	chunk, fetched, err := d.leader.ReadFile(ctx, d.view, m)
	d.fetched = d.fetched || fetched
	if err == nil && d.tamper != nil {
		err = d.tamper(m, chunk)
	}
	if err != nil {
		return transport.Encode(transport.Fail(err))
	}
	return transport.Encode(chunk)
}

func (d *downloading) client() *client.Client {
	c, err := client.New(d, "client", nil)
	if err != nil {
		d.t.Fatal(err)
	}
	return c
}

// pull downloads the run for keeping, and checks that it has the given draws per chain, in segments alone.
func (d *downloading) pull(draws int) (dir string) {
	d.t.Helper()
	dir = d.t.TempDir()
	if err := d.client().Pull(d.t.Context(), run, nil, dir); err != nil {
		d.t.Fatal(err)
	}
	d.compare(dir, draws)
	if entries, _ := os.ReadDir(dir); len(entries) != segments(d.t, dir)+1 {
		d.t.Errorf("the download has %v", entries)
	}
	return dir
}

// compare compares a download's draws with those that were published.
func (d *downloading) compare(dir string, draws int) {
	d.t.Helper()
	r, err := store.OpenWhole(dir)
	if err != nil {
		d.t.Fatal(err)
	}
	defer r.Close()
	theta, err := r.Draws("theta", store.Sampling)
	if err != nil || r.Damage() != nil || r.Len(store.Sampling) != draws {
		d.t.Fatalf("%v draws, want %d: %v, %v", r.Lengths(store.Sampling), draws, err, r.Damage())
	}
	for _, b := range d.blocks {
		c := shelltest.Forged(d.manifest, b.Lease.Pack, b.Index)
		for k := 0; k < int(c.Chains) && !c.Warmup; k++ {
			got, err := theta.Bits(nil, int(c.Chain)+k, 0)
			if err != nil {
				d.t.Fatal(err)
			}
			for i := 0; i < int(c.Draws) && int(c.First)+i < draws; i++ {
				want := c.Columns[len(c.Columns)-1].Data[8*shelltest.Parameters*(k*int(c.Draws)+i):]
				if got[int(c.First)+i] != binary.LittleEndian.Uint64(want) {
					d.t.Fatalf("draw %d of chain %d differs", int(c.First)+i, int(c.Chain)+k)
				}
			}
		}
	}
}

// TestDownloadHasStoredFiles downloads segments of several chunks, while every third reply is lost.
func TestDownloadHasStoredFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, stop := startDownloading(t, 8000, 8000, 2)
		defer stop()
		d.end()
		replies := 0
		d.tamper = func(m *transport.ReadFile, _ *transport.Chunk) error {
			if replies++; replies%3 == 1 && !m.Finished {
				return transport.Errorf(transport.Unavailable, "request", "the connection is lost")
			}
			return nil
		}
		dir := d.pull(8000)
		paths, _ := filepath.Glob(filepath.Join(dir, "segment-*"))
		for _, path := range paths {
			got, _ := os.ReadFile(path)
			if want, err := os.ReadFile(filepath.Join(d.path("a"), filepath.Base(path))); !bytes.Equal(got, want) || len(got) <= transport.MaxInline {
				t.Errorf("%s has %d bytes, the stored one %d: %v", path, len(got), len(want), err)
			}
		}
		if !d.fetched {
			t.Error("the run does not count as fetched")
		}
	})
}

// removed is a View without runs.
type removed struct{ sink.View }

func (removed) Ledger(transport.RunID) (store.Ledger, sink.Ending, error) {
	return store.Ledger{}, sink.Ending{}, transport.Errorf(transport.NotFound, "", "there is no run")
}

func TestDownloadWhileRunChanges(t *testing.T) {
	t.Run("more draws", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			d, stop := startDownloading(t, 5, 40, 4)
			defer stop()
			d.midway = func() { d.store(4, 6) }
			d.pull(15)
			if d.snapshots != 1 || d.fetched {
				t.Errorf("%d snapshots; counts as fetched: %v", d.snapshots, d.fetched)
			}
			dir := t.TempDir()
			if draws, err := d.client().Download(t.Context(), run, client.Wanted{Draws: 17}, dir); err != nil || draws != 17 {
				t.Fatal(draws, err)
			}
			d.compare(dir, 17)
		})
	})
	t.Run("another leader", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			d, stop := startDownloading(t, 5, 40, 9)
			defer stop()
			d.end()
			d.midway = func() {
				d.requests.Lock()
				defer d.requests.Unlock()
				d.leader = d.b
			}
			if d.pull(40); d.snapshots != 2 || !d.fetched {
				t.Errorf("%d snapshots; counts as fetched: %v", d.snapshots, d.fetched)
			}
		})
	})
	t.Run("removed", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			d, stop := startDownloading(t, 5, 40, 9)
			defer stop()
			d.midway = func() {
				d.requests.Lock()
				defer d.requests.Unlock()
				d.view = removed{d.trio}
				if err := d.a.Discard(t.Context(), run); err != nil {
					t.Error(err)
				}
			}
			dir := t.TempDir()
			err := d.client().Pull(t.Context(), run, nil, dir)
			if left, _ := os.ReadDir(dir); transport.KindOf(err) != transport.NotFound || len(left) > 0 {
				t.Errorf("%v, and the directory has %v", err, left)
			}
		})
	})
}

// downloadDuringCompaction is a case of TestCompaction. The client pauses for so long that compaction does not wait for it.
func downloadDuringCompaction(t *testing.T) {
	d, stop := startDownloading(t, 5, 38, 9)
	defer stop()
	d.end()
	d.midway = func() {
		defer d.gather(d.a)()
		time.Sleep(20 * time.Second)
		if segments(t, d.path("a")) == 0 {
			t.Error("compaction did not wait for the download")
		}
		time.Sleep(time.Minute)
	}
	if d.pull(38); d.snapshots != 2 || segments(t, d.path("a")) > 0 {
		t.Errorf("%d snapshots of a run with %d segments", d.snapshots, segments(t, d.path("a")))
	}
	dir := t.TempDir()
	if _, err := d.client().Download(t.Context(), run, client.Wanted{}, dir); err != nil || segments(t, dir) > 0 {
		t.Errorf("%v, with %d segments instead of the tables", err, segments(t, dir))
	}
	d.compare(dir, 38)
}

// TestDownloadOfDamagedRun checks that the user is told, and gets the files.
func TestDownloadOfDamagedRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, stop := startDownloading(t, 5, 40, 9)
		defer stop()
		paths, _ := filepath.Glob(filepath.Join(d.path("a"), "segment-*"))
		text, _ := os.ReadFile(paths[0])
		text[bytes.Index(text, shelltest.Forged(d.manifest, 0, 1).Columns[0].Data)] ^= 1
		if err := os.WriteFile(paths[0], text, 0o644); err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		err := d.client().Pull(t.Context(), run, nil, dir)
		if text := fmt.Sprint(err); !strings.Contains(text, "coordinator's copy") || !strings.Contains(text, filepath.Base(paths[0])) {
			t.Errorf("the error is %v", err)
		}
		r, err := store.OpenWhole(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if r.Damage() == nil || r.Len(store.Sampling) != 35 {
			t.Errorf("%d draws; damage: %v", r.Len(store.Sampling), r.Damage())
		}
	})
}

// TestDownloadRefusesBadReplies checks that nothing is left of a download with a wrong chunk or a name outside its directory.
func TestDownloadRefusesBadReplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, stop := startDownloading(t, 5, 40, 2)
		defer stop()
		refuses := func(what string, want transport.Kind) {
			parent := t.TempDir()
			dir := filepath.Join(parent, "run")
			err := d.client().Pull(t.Context(), run, nil, dir)
			outside, _ := os.ReadDir(parent)
			if inside, _ := os.ReadDir(dir); transport.KindOf(err) != want || len(inside) > 0 || len(outside) > 1 {
				t.Errorf("%s: %v; left are %v and %v", what, err, inside, outside)
			}
		}
		for _, name := range []string{"../../../run.json", "a/run.json", "..", ""} {
			d.tamper = func(_ *transport.ReadFile, c *transport.Chunk) (err error) {
				text, err := json.Marshal(store.Listing{Files: []store.ListedFile{{Name: name, Text: []byte("{}")}}})
				c.Size, c.Data = uint64(len(text)), transport.Payload{Size: uint64(len(text)), Digest: transport.DigestOf(text), Inline: text}
				return err
			}
			refuses("a file named "+name, transport.Refused)
		}
		for what, change := range map[string]func(*transport.Chunk){
			"a flipped bit":  func(c *transport.Chunk) { c.Data.Inline[0] ^= 1 },
			"a smaller size": func(c *transport.Chunk) { c.Size-- },
			"a larger size":  func(c *transport.Chunk) { c.Size++ },
		} {
			d.tamper = func(m *transport.ReadFile, c *transport.Chunk) error {
				if m.File > 0 && c.Data.Size > 0 {
					change(c)
				}
				return nil
			}
			refuses(what, transport.Corrupt)
		}
	})
}

// TestDownloadsAreBounded checks that clients wait while many others download, but not for abandoned downloads, and that
// a snapshot serves only its own client.
func TestDownloadsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, stop := startDownloading(t, 5, 40, 2)
		defer stop()
		var last *transport.ReadFile
		for i := uint64(0); ; i++ {
			m := &transport.ReadFile{Command: transport.Command{Party: "other", Sequence: i}, Run: run}
			chunk, _, err := d.a.ReadFile(t.Context(), d.trio, m)
			if _, waits := transport.Prepares(err); waits {
				break
			}
			if err != nil || i == 100 {
				t.Fatalf("download %d: %v", i, err)
			}
			last = &transport.ReadFile{Command: m.Command, Run: run, Snapshot: chunk.Snapshot}
		}
		d.pull(5)
		stranger, beyond := *last, *last
		stranger.Command.Party, beyond.File = "stranger", 1000
		for m, want := range map[*transport.ReadFile]transport.Kind{&stranger: transport.NotFound, &beyond: transport.Invalid} {
			if _, _, err := d.a.ReadFile(t.Context(), d.trio, m); transport.KindOf(err) != want {
				t.Errorf("%+v: %v, want %s", m, err, want)
			}
		}
	})
}
