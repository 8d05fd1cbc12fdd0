package local

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
	bus "github.com/drey-sampler/drey/pkg/transport/memory"
)

// objectFile is the coordinator's content-addressed store beside its log, for the reports and mass matrices of pooled
// warmup. It is an append-only file in the run directory. A record is the digest, the length (u32, little-endian) and
// the bytes.
type objectFile struct {
	bus.Objects // the file's contents
	file        *os.File
	durable     func(*os.File) error // as for coordinator.Journal

	mu    sync.Mutex // guards the fields below
	size  int64
	dirty bool // some records may not be synced
}

var _ transport.Objects = (*objectFile)(nil)

const recordHeader = len(transport.Digest{}) + 4

// openObjectFile opens or creates the store of a run directory. It drops a torn record at the end, to which nothing can
// refer.
func openObjectFile(dir string, durable func(*os.File) error) (*objectFile, error) {
	f, err := os.OpenFile(filepath.Join(dir, store.OutcomeFile), os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	o := &objectFile{file: f, durable: durable}
	b, err := io.ReadAll(f)
	at := 0
	for err == nil && len(b)-at >= recordHeader {
		name := transport.Digest(b[at:])
		end := at + recordHeader + int(binary.LittleEndian.Uint32(b[at+len(name):]))
		if end > len(b) || transport.DigestOf(b[at+recordHeader:end]) != name {
			break
		}
		_, err = o.Objects.Put(context.Background(), b[at+recordHeader:end])
		at = end
	}
	o.size = int64(at)
	if err == nil {
		err = o.truncate()
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return o, nil
}

// truncate truncates the file after its last complete record.
func (o *objectFile) truncate() error {
	if err := o.file.Truncate(o.size); err != nil {
		return err
	}
	_, err := o.file.Seek(o.size, io.SeekStart)
	return err
}

// Put implements transport.Objects. The object is on disk after the next sync.
func (o *objectFile) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	name := transport.DigestOf(data)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.Has(name) {
		return name, nil
	}
	record := binary.LittleEndian.AppendUint32(bytes.Clone(name[:]), uint32(len(data)))
	record = append(record, data...)
	o.dirty = true
	if _, err := o.file.Write(record); err != nil {
		return name, transport.Errorf(transport.Unavailable, "put", "%w", errors.Join(err, o.truncate()))
	}
	o.size += int64(len(record))
	return o.Objects.Put(context.WithoutCancel(ctx), data)
}

// Delete implements transport.Objects. It does nothing, since the file is small.
func (o *objectFile) Delete(context.Context, transport.Digest) error { return nil }

// has reports whether the store has all that the machine's packs wait for: pending warmup reports, and mass matrices.
func (o *objectFile) has(m *coordinator.Machine) bool {
	there := func(p *transport.Payload) bool { return p.Size == 0 || len(p.Inline) > 0 || o.Has(p.Digest) }
	for _, run := range m.Runs() {
		for _, report := range m.Reports(run) {
			if len(report) == len(transport.Digest{}) { // see shell.reportOf
				var err error
				if report, err = o.Get(context.Background(), transport.Digest(report), transport.MaxMessage); err != nil {
					return false
				}
			}
			if x, err := transport.Decode(report); report != nil && err == nil {
				if moments, ok := x.(*transport.Moments); ok && !there(&moments.Content) {
					return false
				}
			}
		}
		state, _ := m.Run(run)
		for _, d := range m.Decisions(run) {
			x, err := transport.Decode(d.Payload)
			decision, ok := x.(*transport.Decision)
			waits := slices.ContainsFunc(state.Packs, func(p coordinator.PackState) bool { return p.Blocks <= d.K+1 })
			if err == nil && ok && waits && !there(&decision.Metric) {
				return false
			}
		}
	}
	return true
}

// sync makes all records durable.
func (o *objectFile) sync() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.dirty {
		return nil
	}
	if err := o.durable(o.file); err != nil {
		return err
	}
	o.dirty = false
	return nil
}

func (o *objectFile) close() error { return o.file.Close() }

// persistentTransport is a transport whose Outcome bucket is persistent.
type persistentTransport struct {
	transport.Transport
	outcome transport.Objects
}

// Direct implements transport.Direct, as the wrapped transport does.
func (k persistentTransport) Direct() {}

// Objects returns the large payloads of a bucket.
func (k persistentTransport) Objects(b transport.Bucket) transport.Objects {
	if b == transport.Outcome {
		return k.outcome
	}
	return k.Transport.Objects(b)
}
