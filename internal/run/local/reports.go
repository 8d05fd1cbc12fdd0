package local

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// reportStore holds the warmup reports that are too large to travel inline, until the decision that read them is
// recorded. A cluster keeps them for another minute or two, on disk. In memory that would be all windows of a warmup.
// It does not copy them, since neither the worker nor the coordinator changes a report.
type reportStore struct {
	mu   sync.Mutex // guards the fields below
	held map[transport.Digest][]byte
	read []transport.Digest
}

// Put implements transport.Objects.
func (s *reportStore) Put(_ context.Context, data []byte) (transport.Digest, error) {
	name := transport.DigestOf(data)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held == nil {
		s.held = map[transport.Digest][]byte{}
	}
	s.held[name] = data
	return name, nil
}

// Get implements transport.Objects.
func (s *reportStore) Get(_ context.Context, name transport.Digest, limit int64) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	data, ok := s.held[name]
	if err := checkObject(name, ok, int64(len(data)), limit); err != nil {
		return nil, err
	}
	s.read = append(s.read, name)
	return data, nil
}

// Delete implements transport.Objects.
func (s *reportStore) Delete(_ context.Context, name transport.Digest) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.held, name)
	return nil
}

// release deletes the reports that have been read.
func (s *reportStore) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range s.read {
		delete(s.held, name)
	}
	s.read = nil
}

// checkObject returns the error that Objects.Get has for an object that is missing or too large.
func checkObject(name transport.Digest, exists bool, size, limit int64) error {
	switch {
	case !exists:
		return transport.Errorf(transport.NotFound, "get", "there is no object %s", name)
	case size > limit:
		return transport.Errorf(transport.Invalid, "get", "object %s has %d bytes, at most %d are accepted here", name, size, limit)
	}
	return nil
}

// localTransport is a connection to the in-memory transport, with the run's own object stores.
type localTransport struct {
	transport.Transport
	outcome *objectFile // nil for a run in memory
	reports *reportStore
}

// Direct implements transport.Direct, as the wrapped transport does.
func (t localTransport) Direct() {}

// Objects returns the large payloads of a bucket.
func (t localTransport) Objects(b transport.Bucket) transport.Objects {
	switch {
	case b == transport.Outcome && t.outcome != nil:
		return t.outcome
	case b == transport.Results:
		return t.reports
	}
	return t.Transport.Objects(b)
}

// Idle implements transport.Sweeper, for the objects that stay in the wrapped transport.
func (t localTransport) Idle(ctx context.Context, b transport.Bucket, before time.Time) ([]transport.Digest, error) {
	return transport.Idle(ctx, t.Transport, b, before)
}

// Drop implements transport.Sweeper.
func (t localTransport) Drop(ctx context.Context, b transport.Bucket, name transport.Digest, before time.Time) error {
	return transport.Drop(ctx, t.Transport, b, name, before)
}
