package memory

import (
	"bytes"
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Objects is an in-memory object store. The zero value is empty.
type Objects struct {
	mu   sync.Mutex // guards the field below
	held map[transport.Digest]object
}

// object is a stored object and the time of its last Put.
type object struct {
	data []byte
	put  time.Time
}

var _ transport.Objects = (*Objects)(nil)

// Has reports whether the named object exists.
func (b *Objects) Has(name transport.Digest) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, ok := b.held[name]
	return ok
}

// Put implements transport.Objects.
func (b *Objects) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	if ctx.Err() != nil {
		return transport.Digest{}, errContext(ctx, "put", "before it began")
	}
	if int64(len(data)) > transport.MaxObject {
		return transport.Digest{}, transport.Errorf(transport.Invalid, "put", "an object of %d bytes, at most %d", len(data), transport.MaxObject)
	}
	name := transport.DigestOf(data)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.held == nil {
		b.held = map[transport.Digest]object{}
	}
	held := b.held[name].data
	if held == nil {
		held = bytes.Clone(data)
	}
	b.held[name] = object{held, time.Now()}
	return name, nil
}

// Get implements transport.Objects.
func (b *Objects) Get(ctx context.Context, name transport.Digest, limit int64) ([]byte, error) {
	if ctx.Err() != nil {
		return nil, errContext(ctx, "get", "before it began")
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	held, ok := b.held[name]
	data := held.data
	switch {
	case !ok:
		return nil, transport.Errorf(transport.NotFound, "get", "there is no object %s", name)
	case int64(len(data)) > limit:
		return nil, transport.Errorf(transport.Invalid, "get", "object %s has %d bytes, at most %d are accepted here", name, len(data), limit)
	}
	return bytes.Clone(data), nil
}

// Delete implements transport.Objects.
func (b *Objects) Delete(ctx context.Context, name transport.Digest) error {
	if ctx.Err() != nil {
		return errContext(ctx, "delete", "before it began")
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.held, name)
	return nil
}

// idle returns the objects last put before the given time.
func (b *Objects) idle(before time.Time) (out []transport.Digest) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for name, held := range b.held {
		if held.put.Before(before) {
			out = append(out, name)
		}
	}
	return out
}

// drop removes an object if it was last put before the given time.
func (b *Objects) drop(name transport.Digest, before time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if held, ok := b.held[name]; ok && held.put.Before(before) {
		delete(b.held, name)
	}
}
