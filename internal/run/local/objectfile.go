package local

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/dirlock"
	"github.com/drey-sampler/drey/pkg/transport"
)

// objectFile is the coordinator's content-addressed store beside its log, for the reports and mass matrices of pooled
// warmup. It is an append-only file in the run directory. A record is the digest, the length (u32, little-endian) and
// the bytes.
type objectFile struct {
	file    *os.File
	durable func(*os.File) error // as for coordinator.Journal

	mu    sync.Mutex // guards the fields below
	index map[transport.Digest]objectSpan
	size  int64
	dirty bool // some records may not be synced
}

// objectSpan is where the bytes of an object are in the file.
type objectSpan struct{ offset, size int64 }

var _ transport.Objects = (*objectFile)(nil)

const recordHeader = len(transport.Digest{}) + 4

// openObjectFile opens or creates the store of a run directory. It drops a torn record at the end, to which nothing can
// refer.
func openObjectFile(dir string, fence dirlock.Fence, durable func(*os.File) error) (*objectFile, error) {
	f, err := fence.OpenFile(filepath.Join(dir, store.OutcomeFile))
	if err != nil {
		return nil, err
	}
	o := &objectFile{file: f, durable: durable, index: map[transport.Digest]objectSpan{}}
	err = o.scan()
	if err == nil {
		err = o.truncate()
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return o, nil
}

// scan indexes the records up to the first that is torn or damaged.
func (o *objectFile) scan() error {
	for {
		var header [recordHeader]byte
		if _, err := o.file.ReadAt(header[:], o.size); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		name, sum := transport.Digest(header[:]), sha256.New()
		at := objectSpan{o.size + int64(recordHeader), int64(binary.LittleEndian.Uint32(header[len(name):]))}
		n, err := io.Copy(sum, io.NewSectionReader(o.file, at.offset, at.size))
		if err != nil || n < at.size || transport.Digest(sum.Sum(nil)) != name {
			return err
		}
		o.index[name], o.size = at, at.offset+at.size
	}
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
func (o *objectFile) Put(_ context.Context, data []byte) (transport.Digest, error) {
	name := transport.DigestOf(data)
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, ok := o.index[name]; ok {
		return name, nil
	}
	record := binary.LittleEndian.AppendUint32(bytes.Clone(name[:]), uint32(len(data)))
	record = append(record, data...)
	o.dirty = true
	if _, err := o.file.Write(record); err != nil {
		return name, transport.Errorf(transport.Unavailable, "put", "%w", errors.Join(err, o.truncate()))
	}
	o.index[name] = objectSpan{o.size + int64(recordHeader), int64(len(data))}
	o.size += int64(len(record))
	return name, nil
}

// find returns the place of an object, and whether it exists.
func (o *objectFile) find(name transport.Digest) (objectSpan, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at, ok := o.index[name]
	return at, ok
}

// Get implements transport.Objects.
func (o *objectFile) Get(_ context.Context, name transport.Digest, limit int64) ([]byte, error) {
	at, ok := o.find(name)
	if err := checkObject(name, ok, at.size, limit); err != nil {
		return nil, err
	}
	data := make([]byte, at.size)
	if _, err := o.file.ReadAt(data, at.offset); err != nil {
		return nil, transport.Errorf(transport.Unavailable, "get", "%w", err)
	}
	if transport.DigestOf(data) != name {
		return nil, transport.Errorf(transport.Corrupt, "get", "%s is damaged: object %s does not match its digest", o.file.Name(), name)
	}
	return data, nil
}

// Delete implements transport.Objects. It does nothing, since the file is small next to the draws.
func (o *objectFile) Delete(context.Context, transport.Digest) error { return nil }

// has reports whether the store has all that the machine's packs wait for: pending warmup reports, and mass matrices.
func (o *objectFile) has(m *coordinator.Machine) bool {
	there := func(p *transport.Payload) bool {
		_, stored := o.find(p.Digest)
		return p.Size == 0 || len(p.Inline) > 0 || stored
	}
	for _, run := range m.Runs() {
		for _, report := range m.Reports(run) {
			if len(report) == len(transport.Digest{}) { // see shell.decodeReport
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
