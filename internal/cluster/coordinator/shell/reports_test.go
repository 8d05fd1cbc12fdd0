package shell

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// asking is a transport that records which buckets are requested.
type asking struct {
	transport.Transport
	buckets []transport.Bucket
}

func (a *asking) Objects(b transport.Bucket) transport.Objects {
	a.buckets = append(a.buckets, b)
	return a.Transport.Objects(b)
}

// TestSmallReport checks that a small report goes into the log, and needs no object.
func TestSmallReport(t *testing.T) {
	content, err := transport.Pack(t.Context(), nil, make([]byte, maxInlineReport))
	if err != nil {
		t.Fatal(err)
	}
	m := &transport.Moments{Content: content}
	m.Lease.Run = "run"
	r := &reportBuffer{held: map[blockKey]*report{{run: "run"}: {moments: m}}}
	entered, err := r.encode(t.Context(), &transport.LedgerEntry{Lease: m.Lease})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := decodeReport(t.Context(), nil, entered); err != nil || len(got.Content.Inline) != maxInlineReport {
		t.Errorf("the log has no content: %v", err)
	}
}

// TestLargeReport checks that a report's content is looked up only where it is stored. A miss takes NATS most of a
// second, and a barrier has 64 reports.
func TestLargeReport(t *testing.T) {
	bus, err := memory.New(transport.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	leader := &asking{Transport: bus.Connect()}
	defer leader.Close()
	for _, size := range []int{1, transport.MaxInline, transport.MaxInline + 1} {
		content, err := transport.Pack(t.Context(), leader.Objects(transport.Results), make([]byte, size))
		if err != nil {
			t.Fatal(err)
		}
		m := &transport.Moments{Content: content}
		m.Lease.Run = "run"
		r := &reportBuffer{backups: &backupGroup{disk: noBackups{}, bus: leader}, bus: leader, held: map[blockKey]*report{{run: "run"}: {moments: m}}}
		entered, err := r.encode(t.Context(), &transport.LedgerEntry{Lease: m.Lease})
		if err != nil {
			t.Fatal(err)
		}
		leader.buckets = nil
		// One is for the report itself, which may be an object too.
		if _, got, err := r.load(t.Context(), entered); err != nil || len(got) != size || len(leader.buckets) != 2 {
			t.Errorf("%d of %d bytes from %v, %v", len(got), size, leader.buckets, err)
		}
	}
}
