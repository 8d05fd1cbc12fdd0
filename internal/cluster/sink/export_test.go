package sink_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/transport"
)

// slowObjects is an object store with slow uploads.
type slowObjects struct {
	transport.Objects
	puts int
}

func (o *slowObjects) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	o.puts++
	time.Sleep(10 * time.Second)
	return o.Objects.Put(ctx, data)
}

// TestHandedOn checks that if the leader changes while a run's files are being uploaded, a retry gets those files and
// nothing is uploaded again.
func TestHandedOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 40)
		a, b := g.open("a"), g.open("b")
		defer g.keep(a)()
		defer g.keep(b)()
		defer g.run(func(ctx context.Context) error { return a.Serve(ctx, g.bus.Connect(), g) })()
		g.publish(g.blocks)
		time.Sleep(10 * time.Second)
		g.end()
		time.Sleep(10 * time.Second)
		first, second := &slowObjects{Objects: g.bus.Connect().Objects(transport.Outcome)}, &slowObjects{Objects: g.bus.Connect().Objects(transport.Outcome)}
		request := &transport.Pull{Command: transport.Command{Party: "client", Sequence: 1}, Run: run}
		if _, err := a.Export(t.Context(), g, request, first); transport.KindOf(err) != transport.Unavailable {
			t.Fatal(err)
		}
		for said := map[string]bool{}; ; {
			files, err := b.Export(t.Context(), g, request, second)
			if err == nil {
				if len(files) == 0 || len(files) != first.puts || second.puts > 0 || len(said) < 2 {
					t.Errorf("%d files, %d put by the first coordinator and %d by the second, said to be %v", len(files), first.puts, second.puts, said)
				}
				return
			}
			far, prepares := transport.Prepares(err)
			if !prepares {
				t.Fatal(err)
			}
			said[far] = true
			time.Sleep(time.Second)
		}
	})
}

// namingObjects records what was uploaded.
type namingObjects struct {
	transport.Objects
	names []transport.Digest
}

func (o *namingObjects) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	name, err := o.Objects.Put(ctx, data)
	o.names = append(o.names, name)
	return name, err
}

// TestHandedAfterDeath checks that two coordinators produce identical files of a run's draws, however its blocks
// reached them. A new leader therefore finds its predecessor's objects by name, and a client keeps those it has already
// read.
func TestHandedAfterDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTrio(t, 5, 40)
		a, b := g.open("a"), g.open("b")
		endA := g.keep(a)
		defer g.keep(b)()
		endServing := g.run(func(ctx context.Context) error { return a.Serve(ctx, g.bus.Connect(), g) })
		g.publish(g.blocks)
		time.Sleep(10 * time.Second)
		g.end()
		time.Sleep(10 * time.Second)
		request := &transport.Pull{Command: transport.Command{Party: "client", Sequence: 1}, Run: run}
		put := func(s *sink.Sink) []transport.Digest {
			objects := &namingObjects{Objects: g.bus.Connect().Objects(transport.Outcome)}
			if _, err := s.Export(t.Context(), g, request, objects); err != nil {
				t.Fatal(err)
			}
			return objects.names
		}
		first := put(a)
		endServing()
		endA()
		time.Sleep(10 * time.Second)
		// The last file is run.json, which has the times that its coordinator took.
		if second := put(b); len(first) < 2 || len(second) != len(first) || !slices.Equal(first[:len(first)-1], second[:len(first)-1]) {
			t.Errorf("the first coordinator put %v, the second %v", first, second)
		}
	})
}
