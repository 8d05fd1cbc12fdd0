package sink_test

import (
	"bytes"
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// stateBytes is the size of a chain's state in lastStates.
const stateBytes = 20 << 10

// withLargeStates replaces the trio's blocks with ones whose states dwarf their draws, and returns their contents.
func (g *trio) withLargeStates() (contents []*transport.Content) {
	var previous transport.Digest
	for _, b := range g.blocks {
		c := shelltest.Forged(g.manifest, b.Lease.Pack, b.Index)
		for i := range c.States {
			c.States[i].Bytes = bytes.Repeat([]byte{byte(b.Index), byte(i)}, stateBytes/2)
		}
		text, err := transport.Encode(c)
		if err != nil {
			g.t.Fatal(err)
		}
		if b.Index > 0 {
			b.Previous = previous
		}
		b.Content = transport.Payload{Size: uint64(len(text)), Digest: transport.DigestOf(text), Inline: text}
		b.Digest = transport.BlockDigest(run, b.Lease.Pack, b.Index, b.Previous, b.Content.Digest)
		previous, contents = b.Digest, append(contents, c)
	}
	return contents
}

// lastStates checks that a finished run whose blocks arrive with the given pause keeps only the last state of each
// chain, and that a coordinator that has lost its disk recovers all draws and those states.
func lastStates(t *testing.T, pause time.Duration) {
	g := newTrio(t, 5, 60)
	contents := g.withLargeStates()
	a := g.open("a")
	defer g.keep(a)()
	defer g.gather(a)()
	defer g.run(func(ctx context.Context) error { return a.Serve(ctx, g.bus.Connect(), g) })()
	end := g.keep(g.open("b"))
	for _, block := range g.blocks {
		g.publish([]*transport.Block{block})
		time.Sleep(pause)
	}
	time.Sleep(time.Minute)
	end()
	g.end()
	time.Sleep(time.Minute)
	if err := os.RemoveAll(g.path("b")); err != nil {
		t.Fatal(err)
	}
	defer g.keep(g.open("b"))()
	time.Sleep(time.Minute)
	g.checkLastStates("a", contents)
	g.checkLastStates("b", contents)
}

func (g *trio) checkLastStates(name transport.PartyID, contents []*transport.Content) {
	all := int64(len(g.blocks) * 2 * stateBytes)
	if size, err := store.Size(g.path(name)); err != nil || size > all/2 {
		g.t.Errorf("%s has %d bytes, and all states took %d: %v\n%s", name, size, all, err, g.log.String())
	}
	r, err := store.Open(g.path(name))
	if err != nil {
		g.t.Fatal(err)
	}
	defer r.Close()
	for i, sent := range g.blocks {
		if int(sent.Index) >= r.Blocks(int(sent.Lease.Pack)) {
			g.t.Fatalf("%s lacks block %d of pack %d\n%s", name, sent.Index, sent.Lease.Pack, g.log.String())
		}
		b, err := r.Block(int(sent.Lease.Pack), int(sent.Index))
		same := slices.EqualFunc(b.Columns, contents[i].Columns, func(got []byte, want transport.Column) bool { return bytes.Equal(got, want.Data) })
		last := int(sent.Index)+1 == r.Blocks(int(sent.Lease.Pack))
		if err != nil || b.Digest != sent.Digest || !same || last && !bytes.Contains(b.State, contents[i].States[1].Bytes) {
			g.t.Errorf("%s has another block %d of pack %d: %v", name, sent.Index, sent.Lease.Pack, err)
		}
	}
}
