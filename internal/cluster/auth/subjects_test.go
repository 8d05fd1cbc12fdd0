package auth_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestWorkerIsOnlyItself checks that a worker can do its own job, but cannot publish as another party, make client
// requests or write another role's objects, and that refusals have no side effects.
func TestWorkerIsOnlyItself(t *testing.T) {
	c := open(t)
	w, err := c.dial(t, load(t, c.dir, auth.Worker).ClientTLS(), "worker-1")
	must(t, err)
	coordinator, err := c.dial(t, load(t, c.dir, auth.Coordinator).ClientTLS(), "coordinator")
	must(t, err)
	serve(t, coordinator)
	allowed := []transport.Subject{
		{Channel: transport.Draws, Run: "r", Party: "worker-1"}, {Channel: transport.Statistics, Run: "r", Pack: 3, Party: "worker-1"},
		{Channel: transport.Events, Run: "r", Party: "worker-1"}, {Channel: transport.Heartbeats, Party: "worker-1"},
	}
	for _, s := range allowed {
		must(t, w.Publish(soon(t), transport.Envelope{Subject: s, Payload: []byte{1}}))
	}
	for _, s := range allowed[:3] {
		s.Party = "worker-2"
		refused(t, s, w.Publish(soon(t), transport.Envelope{Subject: s, Payload: []byte{1}}))
	}
	ask := func(verb string, party transport.PartyID) error {
		_, err := w.Request(soon(t), transport.Envelope{Subject: transport.Subject{Channel: transport.Control, Verb: verb, Party: party}})
		return err
	}
	must(t, ask("lease", "worker-1"))
	for _, verb := range []string{"submit", "stop", "commit", "drainworker", "join"} {
		refused(t, transport.Subject{Verb: verb}, ask(verb, "worker-1"))
	}
	refused(t, transport.Subject{Verb: "lease"}, ask("lease", "worker-2"))
	_, err = w.Request(soon(t), transport.Envelope{Subject: transport.Subject{Channel: transport.Copies, Verb: "fetch", Party: "coordinator"}})
	refused(t, transport.Subject{Verb: "fetch"}, err)
	other, err := c.dial(t, load(t, c.dir, auth.Worker).ClientTLS(), "worker-2")
	must(t, err)
	rows, err := other.Subscribe(soon(t), transport.Filter{Channel: transport.Rows, Party: "worker-2"})
	must(t, err)
	go func() {
		if r, err := rows.Next(t.Context()); err == nil {
			_ = transport.Answer(t.Context(), r, &transport.Holding{Ready: true}, nil)
		}
	}()
	if got, err := transport.Ask[*transport.Holding](soon(t), w, &transport.HoldRows{To: "worker-2", Run: "r"}); err != nil || !got.Ready {
		t.Errorf("another worker says of its rows: %v, %v", got, err)
	}
	c.await(t, "Publish Violation")
	big := bytes.Repeat([]byte{7}, 400_000)
	name, err := coordinator.Objects(transport.Inputs).Put(soon(t), big)
	must(t, err)
	got, err := w.Objects(transport.Inputs).Get(soon(t), name, 1<<20)
	if err != nil || !bytes.Equal(got, big) {
		t.Errorf("a program: %d bytes, %v", len(got), err)
	}
	_, err = w.Objects(transport.Results).Put(soon(t), big)
	must(t, err)
	must(t, w.Publish(soon(t), transport.Envelope{Subject: allowed[0], Payload: []byte{2}}))
}

// serve replies to all requests.
func serve(t *testing.T, c transport.Transport) {
	requests, err := c.Subscribe(soon(t), transport.Filter{Channel: transport.Control})
	must(t, err)
	go func() {
		for {
			r, err := requests.Next(t.Context())
			if err != nil {
				return
			}
			_ = transport.Answer(t.Context(), r, &transport.Done{}, nil)
		}
	}()
}

func refused(t *testing.T, s transport.Subject, err error) {
	t.Helper()
	if transport.KindOf(err) != transport.Refused || err == nil {
		t.Errorf("%s: %v, want an error that is refused", s, err)
	}
}

// TestClient checks that a client can submit, watch and read logs, but cannot produce draws.
func TestClient(t *testing.T) {
	c := open(t)
	client, err := c.dial(t, load(t, c.dir, auth.Client).ClientTLS(), "client-7")
	must(t, err)
	coordinator, err := c.dial(t, load(t, c.dir, auth.Coordinator).ClientTLS(), "coordinator-1")
	must(t, err)
	serve(t, coordinator)
	_, err = client.Request(soon(t), transport.Envelope{Subject: transport.Subject{Channel: transport.Control, Verb: "submit", Party: "client-7"}})
	must(t, err)
	_, err = client.Objects(transport.Inputs).Put(soon(t), []byte("program"))
	must(t, err)
	live, err := client.Subscribe(soon(t), transport.Filter{Channel: transport.Progress, Run: "r"})
	must(t, err)
	must(t, coordinator.Publish(soon(t), transport.Envelope{Subject: transport.Subject{Channel: transport.Progress, Run: "r"}, Payload: []byte{5}}))
	_, err = live.Next(soon(t))
	must(t, err)
	must(t, coordinator.Publish(soon(t), transport.Envelope{Subject: transport.Subject{Channel: transport.Events, Run: "r", Party: "coordinator-1"}, Payload: []byte{6}}))
	logs, err := client.Subscribe(soon(t), transport.Filter{Channel: transport.Events, Run: "r"})
	must(t, err)
	line, err := logs.Next(soon(t))
	if err != nil || line.Envelope().Payload[0] != 6 {
		t.Errorf("the log: %v, %v", line, err)
	}
	draws := transport.Subject{Channel: transport.Draws, Run: "r", Party: "client-7"}
	refused(t, draws, client.Publish(soon(t), transport.Envelope{Subject: draws, Payload: []byte{1}}))
	_, err = client.Request(soon(t), transport.Envelope{Subject: transport.Subject{Channel: transport.Control, Verb: "lease", Party: "client-7"}})
	refused(t, transport.Subject{Verb: "lease"}, err)
}

// TestViewer: a viewer watches, reads logs and fetches results, and changes nothing.
func TestViewer(t *testing.T) {
	c := open(t)
	viewer, err := c.dial(t, load(t, c.dir, auth.Viewer).ClientTLS(), "viewer-7")
	must(t, err)
	coordinator, err := c.dial(t, load(t, c.dir, auth.Coordinator).ClientTLS(), "coordinator-1")
	must(t, err)
	serve(t, coordinator)
	for _, request := range []transport.Sealed{
		&transport.Status{}, &transport.Runs{}, &transport.Workers{}, &transport.Pull{},
		&transport.Submit{}, &transport.Stop{}, &transport.Resume{}, &transport.Extend{}, &transport.DrainWorker{}, &transport.Lease{},
	} {
		s := request.Subject()
		s.Party = "viewer-7"
		_, err := viewer.Request(soon(t), transport.Envelope{Subject: s})
		if _, lease := request.(*transport.Lease); lease || auth.Changes(request) {
			refused(t, s, err)
		} else if err != nil {
			t.Errorf("%s: %v", s, err)
		}
	}
	live, err := viewer.Subscribe(soon(t), transport.Filter{Channel: transport.Progress, Run: "r"})
	must(t, err)
	must(t, coordinator.Publish(soon(t), transport.Envelope{Subject: transport.Subject{Channel: transport.Progress, Run: "r"}, Payload: []byte{5}}))
	_, err = live.Next(soon(t))
	must(t, err)
	name, err := coordinator.Objects(transport.Outcome).Put(soon(t), []byte("draws"))
	must(t, err)
	if data, err := viewer.Objects(transport.Outcome).Get(soon(t), name, 10); err != nil || string(data) != "draws" {
		t.Errorf("%q, %v", data, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if _, err := viewer.Objects(transport.Inputs).Put(ctx, []byte("program")); err == nil {
		t.Error("a viewer has put a program")
	}
}
