package auth_test

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	natsgo "github.com/nats-io/nats.go"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/nats"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// newUser adds a user to a set, and returns its credentials and a party.
func newUser(t *testing.T, dir, name string) (*auth.Credentials, transport.PartyID) {
	t.Helper()
	must(t, auth.WritePerson(dir, auth.Identity{Role: auth.User, Name: name}, time.Now()))
	c, err := auth.Load(filepath.Join(dir, name))
	must(t, err)
	party, err := auth.NewParty(c, "")
	must(t, err)
	return c, party
}

// openRelayed returns a server with a relay, and a coordinator's connection to it.
func openRelayed(t *testing.T) (*cluster, transport.Transport) {
	c := open(t)
	cfg := nats.Config{Server: c.server, Party: "coordinator"}
	stop, err := nats.Relay(soon(t), cfg)
	must(t, err)
	coordinator, err := nats.Connect(soon(t), cfg)
	must(t, err)
	t.Cleanup(func() {
		must(t, coordinator.Close())
		must(t, stop())
	})
	return c, coordinator
}

// A user's certificate admits neither an administrator's party nor that of a user with a longer name.
func TestUserParty(t *testing.T) {
	c := open(t)
	ann, party := newUser(t, c.dir, "ann")
	_, longer := newUser(t, c.dir, "ann-marie")
	if !auth.IsUser(party) || party.Name() != "ann" || longer.Name() != "ann-marie" || auth.IsUser(transport.NewPartyID("a-_")) {
		t.Errorf("parties %s and %s", party, longer)
	}
	for p, want := range map[transport.PartyID]bool{party: true, longer: false, "ann": false, transport.NewPartyID("ann"): false, "ann-_": false} {
		if _, err := c.dial(t, ann.ClientTLS(), p); (err == nil) != want {
			t.Errorf("ann as %s: %v", p, err)
		}
	}
}

// Through the relay a user stores and reads objects, and reads logs.
func TestRelay(t *testing.T) {
	c, coordinator := openRelayed(t)
	ann, party := newUser(t, c.dir, "ann")
	conn, err := natsclient.Connect(soon(t), natsclient.Config{URL: c.server.URL(), Party: party, TLS: ann.ClientTLS(), Relayed: true})
	must(t, err)
	defer conn.Close()
	for _, size := range []int{0, 7, 512 << 10, 1200_000} {
		data := make([]byte, size)
		_, _ = rand.NewChaCha8([32]byte{1}).Read(data)
		for step := range 3 { // stored, renewed, and stored again after its deletion
			if step == 2 {
				must(t, coordinator.Objects(transport.Inputs).Delete(soon(t), transport.DigestOf(data)))
			}
			name, err := conn.Objects(transport.Inputs).Put(soon(t), data)
			must(t, err)
			for _, reader := range []transport.Transport{conn, coordinator} {
				if got, err := reader.Objects(transport.Inputs).Get(soon(t), name, 1<<21); err != nil || !bytes.Equal(got, data) {
					t.Fatalf("step %d: %d of %d bytes, %v", step, len(got), size, err)
				}
			}
		}
	}
	for i, run := range []transport.RunID{"r", "other", "r"} {
		s := transport.Subject{Channel: transport.Events, Run: run, Party: "coordinator"}
		must(t, coordinator.Publish(soon(t), transport.Envelope{Subject: s, Payload: []byte{byte(i)}}))
	}
	logs, err := conn.Subscribe(soon(t), transport.Filter{Channel: transport.Events, Run: "r"})
	must(t, err)
	var got []byte
	for logs.(transport.Backlog).Left() > 0 {
		line, err := logs.Next(soon(t))
		must(t, err)
		got = append(got, line.Envelope().Payload...)
	}
	if !bytes.Equal(got, []byte{0, 2}) {
		t.Errorf("the log has %v", got)
	}
}

// A user may publish only in its own name and never to JetStream, and the relay neither writes through its API nor
// stores bytes under another digest.
func TestUserSubjects(t *testing.T) {
	c, coordinator := openRelayed(t)
	name, err := coordinator.Objects(transport.Inputs).Put(soon(t), []byte("bob's data"))
	must(t, err)
	ann, party := newUser(t, c.dir, "ann")
	denied := make(chan error, 1)
	conn, err := natsgo.Connect(c.server.URL(), natsgo.Secure(ann.ClientTLS()), natsgo.UserInfo(string(party), ""),
		natsgo.CustomInboxPrefix("drey.inbox."+string(party)), natsgo.Timeout(time.Minute),
		natsgo.ErrorHandler(func(_ *natsgo.Conn, _ *natsgo.Subscription, err error) { denied <- err }))
	must(t, err)
	defer conn.Close()
	for _, subject := range []string{
		"$O.drey-inputs.M.x", "$O.drey-inputs.C.x", "$JS.API.STREAM.INFO.OBJ_drey-inputs", "$JS.API.CONSUMER.CREATE.drey-ev.x",
		"drey.ctl.stop.bob-_aaaaaaa", "drey.relay.bob-_aaaaaaa.renew.x", "drey.dec.r", "drey.live.r", "drey.draws.r.0." + string(party),
	} {
		must(t, conn.Publish(subject, nil))
		select {
		case err := <-denied:
			if !strings.Contains(err.Error(), subject) {
				t.Errorf("%s: %v", subject, err)
			}
		case <-soon(t).Done():
			t.Fatalf("a user may publish on %s", subject)
		}
	}
	for _, step := range [][3]string{
		{"chunk." + name.String() + ".u", "other data", "{}"},
		{"store." + name.String() + ".u", "10", "does not have the digest"},
		{"store." + name.String() + ".u", "11", "is missing"},
		{"store." + name.String() + ".u", "-1", "not the size"},
		{"chunk.x.u", "", "not a digest"},
		{"api.STREAM.PURGE.OBJ_drey-inputs", "", "is not relayed"},
		{"api.STREAM.MSG.GET.drey-draws", "{}", "is not relayed"},
	} {
		reply, err := conn.RequestWithContext(soon(t), "drey.relay."+string(party)+"."+step[0], []byte(step[1]))
		must(t, err)
		if !strings.Contains(string(reply.Data), step[2]) {
			t.Errorf("%s: %s, want %q", step[0], reply.Data, step[2])
		}
	}
	if got, err := coordinator.Objects(transport.Inputs).Get(soon(t), name, 100); err != nil || string(got) != "bob's data" {
		t.Errorf("afterwards the object is %q, %v", got, err)
	}
}

func TestRevocations(t *testing.T) {
	dir := trial(t)
	ann, party := newUser(t, dir, "ann")
	_, other := newUser(t, dir, "bob")
	first, err := ann.ClientTLS().GetClientCertificate(nil)
	must(t, err)
	path, err := auth.Revoke(dir, "ann")
	must(t, err)
	must(t, os.RemoveAll(filepath.Join(dir, "ann")))
	ann, _ = newUser(t, dir, "ann")
	second, err := ann.ClientTLS().GetClientCertificate(nil)
	must(t, err)
	list, err := load(t, dir, auth.Coordinator).Revocations()
	must(t, err)
	if !list.Contains(first.Leaf) || list.Contains(second.Leaf) || list.Stamp(party) == "" || list.Stamp(other) != "" {
		t.Errorf("%s does not revoke exactly the first certificate", path)
	}
	byName, err := auth.ParseRevocations([]byte("# left\nann\ncarol 0A:1b # lost\n"))
	must(t, err)
	if !byName.Contains(second.Leaf) || byName.Stamp(party) == list.Stamp(party) {
		t.Error("a name alone does not revoke all of its certificates")
	}
	for _, text := range []string{"ann xyz", "ann 1 2", "ann@host"} {
		if _, err := auth.ParseRevocations([]byte(text)); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
	for name, want := range map[string]string{"coordinator": "can't be revoked", "nobody": "a line with only a name"} {
		if _, err := auth.Revoke(dir, name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
}
