package shell_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/pkg/transport"
)

func wantTooOld(t *testing.T, peer string, err error) {
	t.Helper()
	want := peer + " is too old: it needs drey release " + feature.OldestRelease
	if transport.KindOf(err) != transport.Refused || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}

// TestOldWorkersAndClients sends the requests of release 852b757d.
func TestOldWorkersAndClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		synctest.Wait() // until the coordinator is serving
		notices, err := c.client.Subscribe(t.Context(), transport.Filter{Channel: transport.Notices, Party: "w"})
		if err != nil {
			t.Fatal(err)
		}
		_, err = ask[*transport.Done](c, &transport.Register{
			Command: transport.Command{Party: "w", Incarnation: 1}, Class: "x", Host: "node7", Slots: 1, Features: "checkpoint 4,transport maps,kernel nuts",
		})
		wantTooOld(t, "the worker w on node7", err)
		notice, err := notices.Next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if m, err := transport.Open(notice.Envelope()); err != nil || transport.NameOf(m) != "Drain" {
			t.Errorf("the worker is told %+v, %v", m, err)
		}

		run := c.submit(smallRun())
		for _, m := range []transport.Sealed{
			&transport.Workers{Command: c.next(), About: true, Classes: true},
			&transport.Workers{Command: c.next(), Ended: true},
			&transport.Runs{Command: c.next(), Details: true, People: true, Convergence: true, Stalls: true, Phases: true},
			&transport.Status{Command: c.next(), Run: run, Phase: true},
			&transport.Pull{Command: c.next(), Run: run},
		} {
			_, err := transport.Ask[transport.Message](t.Context(), c.client, m)
			wantTooOld(t, "this client", err)
		}
	})
}

// TestOldCoordinator checks that a coordinator before the last release can't join a group, and that no later one stays in its
// group.
func TestOldCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.members = members{}
		c.start()
		defer c.stop()
		join := func(id string) error {
			return shell.Join(t.Context(), c.client, members{}, id, "host:1", slog.New(slog.DiscardHandler))
		}
		if err := join("new"); err != nil {
			t.Errorf("while the other is down: %v", err)
		}
		asked, err := c.client.Subscribe(t.Context(), transport.Filter{Channel: transport.Copies, Party: "other"})
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			for q, err := asked.Next(t.Context()); err == nil; q, err = asked.Next(t.Context()) {
				_ = transport.Answer(t.Context(), q, nil, transport.Errorf(transport.Invalid, "reads", "it reads decisions up to form 1"))
			}
		}()
		_, err = ask[*transport.Done](c, &transport.Join{Command: transport.Command{Party: "other"}, Address: "host:1"})
		wantTooOld(t, "the coordinator other", err)
		wantTooOld(t, "the coordinator other", join("new"))
	})
}
