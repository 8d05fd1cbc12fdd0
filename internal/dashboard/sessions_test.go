package dashboard

import (
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

func objects(t *testing.T) transport.Objects {
	t.Helper()
	bus, err := memory.New(transport.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	conn := bus.Connect()
	t.Cleanup(func() { _ = conn.Close() })
	return conn.Objects(transport.Outcome)
}

// TestDoors checks that a link works once, on any coordinator, and that the resulting session is valid on all of them.
func TestDoors(t *testing.T) {
	kept, ctx := objects(t), t.Context()
	a, b := NewSessions(kept, false), NewSessions(kept, false)
	for _, who := range []Visitor{{Name: "ann", Change: true}, {Name: "bob"}} {
		link, err := a.Link(ctx, who)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := a.Visitor(ctx, link); !errors.Is(err, errInvalidKey) {
			t.Errorf("a link is taken for a session: %v", err)
		}
		session, err := b.SignIn(ctx, link)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range []*Sessions{a, b} {
			if _, err := d.SignIn(ctx, link); !errors.Is(err, errInvalidKey) {
				t.Errorf("a link that was used: %v", err)
			}
			if got, err := d.Visitor(ctx, session); err != nil || got != who {
				t.Errorf("%v, %v, want %v", got, err, who)
			}
			if _, err := d.SignIn(ctx, session); !errors.Is(err, errInvalidKey) {
				t.Errorf("a session is taken for a link: %v", err)
			}
		}
		if err := a.SignOut(ctx, session); err != nil {
			t.Error(err)
		}
		if _, err := a.Visitor(ctx, session); !errors.Is(err, errInvalidKey) {
			t.Errorf("a session that was ended: %v", err)
		}
	}
}

// TestDoorsAtOnce checks that only one of several browsers that use a link simultaneously is admitted.
func TestDoorsAtOnce(t *testing.T) {
	d := NewSessions(objects(t), false)
	link, err := d.Link(t.Context(), Visitor{})
	if err != nil {
		t.Fatal(err)
	}
	var in atomic.Int32
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if _, err := d.SignIn(t.Context(), link); err == nil {
				in.Add(1)
			}
		})
	}
	all.Wait()
	if in.Load() != 1 {
		t.Errorf("%d browsers got in, want 1", in.Load())
	}
}

// TestForgedKeys checks that reading the session objects, as workers and viewers can, does not grant access, and that
// an invented key does not either.
func TestForgedKeys(t *testing.T) {
	kept, ctx := objects(t), t.Context()
	d := NewSessions(kept, true)
	link, err := d.Link(ctx, Visitor{Change: true})
	if err != nil {
		t.Fatal(err)
	}
	_, name, text, err := d.find(ctx, linkTicket, link)
	if err != nil {
		t.Fatal(err)
	}
	var seen ticket
	if err := json.Unmarshal(text, &seen); err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{"", "x", link[:len(link)-1], link + "A", strings.Repeat("A", len(link)), encoded(append(make([]byte, secretBytes), name[:]...)), encoded(append(seen.Proof[:secretBytes:secretBytes], name[:]...))} {
		if _, err := d.SignIn(ctx, bad); !errors.Is(err, errInvalidKey) {
			t.Errorf("%q lets in: %v", bad, err)
		}
	}
	if _, err := d.SignIn(ctx, link); err != nil {
		t.Error(err)
	}
}
