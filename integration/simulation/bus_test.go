package simulation

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// bus is a server that acknowledges before it syncs. It journals its writes, and can restart from a part of them.
type bus struct {
	mu      sync.Mutex // guards the fields below
	server  transport.Transport
	journal []write
	torn    map[transport.Digest]bool // objects that are listed, but whose bytes are damaged
}

// write is a change to a stream, which is a queue or a bucket.
type write struct {
	stream  string
	message *transport.Envelope // nil for an object
	bucket  transport.Bucket
	name    transport.Digest
	data    []byte
	removes bool // it acknowledges the message or deletes the object
}

// loss is what a restart does to the storage.
type loss int

const (
	wiped      loss = iota
	rolledBack      // all streams return to one earlier moment
	truncated       // each stream loses a tail of its own, and its last object may be torn
	damaged         // nothing is lost, but every input is torn
	losses
)

func (l loss) String() string { return [...]string{"wiped", "rolled back", "truncated", "damaged"}[l] }

func (b *bus) current() transport.Transport {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.server
}

// record journals a write, unless the server that took it is gone.
func (b *bus) record(server transport.Transport, w write) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if server == b.server {
		b.journal = append(b.journal, w)
		delete(b.torn, w.name)
	}
}

func (b *bus) isTorn(name transport.Digest) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.torn[name]
}

// restart replaces the server by one that has what survives a loss. Requests in flight fail.
func (b *bus) restart(l loss, random *rand.Rand) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.server != nil {
		must(b.server.Close())
	} else {
		b.torn = map[transport.Digest]bool{}
	}
	all, cuts, last := b.journal, map[string]int{}, map[string]transport.Digest{}
	b.journal = nil
	for i, w := range all {
		group := map[bool]string{true: w.stream}[l == truncated]
		if _, ok := cuts[group]; !ok && l != wiped {
			cuts[group] = random.IntN(len(all) + 1)
		}
		if l == damaged && w.message == nil && w.bucket == transport.Inputs {
			b.torn[w.name] = true
		}
		if i < cuts[group] || l == damaged {
			b.journal, last[w.stream] = append(b.journal, w), w.name
		}
	}
	for _, bucket := range transport.Buckets() {
		if l == truncated && random.IntN(2) == 0 {
			b.torn[last[bucket.String()]] = true
		}
	}
	b.server = replay(b.journal)
}

// replay returns a server with the messages and objects that a journal leaves.
func replay(journal []write) transport.Transport {
	fresh, err := memory.New(transport.DefaultLimits())
	must(err)
	server, ctx := fresh.Connect(), context.Background()
	var queued []*transport.Envelope
	for _, w := range journal {
		switch {
		case w.message == nil && w.removes:
			must(server.Objects(w.bucket).Delete(ctx, w.name))
		case w.message == nil:
			_, err := server.Objects(w.bucket).Put(ctx, w.data)
			must(err)
		case !w.removes:
			queued = append(queued, w.message)
		default:
			if i := slices.IndexFunc(queued, func(e *transport.Envelope) bool { return bytes.Equal(e.Payload, w.message.Payload) }); i >= 0 {
				queued = slices.Delete(queued, i, i+1)
			}
		}
	}
	for _, e := range queued {
		must(server.Publish(ctx, *e))
	}
	return server
}

// must panics on an error of the simulation itself.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
