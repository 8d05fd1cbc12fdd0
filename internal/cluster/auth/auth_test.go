package auth_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/nats"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// trial returns the directory of a new trial set.
func trial(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "certs")
	must(t, auth.WriteTrial(dir, []string{"localhost", "127.0.0.1"}, time.Now()))
	return dir
}

func load(t *testing.T, dir string, role auth.Role) *auth.Credentials {
	t.Helper()
	c, err := auth.Load(filepath.Join(dir, string(role)))
	must(t, err)
	return c
}

func TestTrialSet(t *testing.T) {
	dir := trial(t)
	for _, role := range auth.Roles() {
		c := load(t, dir, role)
		if c.Identity != (auth.Identity{Role: role, Name: string(role)}) {
			t.Errorf("%s: identity %v", role, c.Identity)
		}
		if (c.Root != nil) != (role == auth.Coordinator || role == auth.Worker) || (c.Signing != nil) != (role == auth.Client) {
			t.Errorf("%s: trust root %v, signing key %v", role, c.Root, c.Signing != nil)
		}
	}
	if err := auth.WriteTrial(dir, nil, time.Now()); err == nil || !strings.Contains(err.Error(), "not empty") {
		t.Errorf("wrote over a set: %v", err)
	}
	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if info, e := d.Info(); e == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s can be read by others: %v", path, info.Mode())
		}
		return err
	})
	must(t, err)
	for name, bad := range map[string]string{auth.AuthorityFile: "nothing", auth.RootFile: "nothing", auth.SigningFile: "nothing", auth.KeyFile: "nothing"} {
		must(t, os.WriteFile(filepath.Join(dir, "worker", name), []byte(bad), 0o600))
		if _, err := auth.Load(filepath.Join(dir, "worker")); err == nil || !strings.Contains(err.Error(), filepath.Join(dir, "worker")) {
			t.Errorf("%s of nonsense: %v", name, err)
		}
		must(t, os.RemoveAll(filepath.Join(dir, "worker")))
		must(t, os.CopyFS(filepath.Join(dir, "worker"), os.DirFS(filepath.Join(dir, "server"))))
	}
}

// TestPerson checks that a user's credentials are client credentials with the user's name, from the same authority, and
// can sign like the client's.
func TestPerson(t *testing.T) {
	dir := trial(t)
	must(t, auth.WritePerson(dir, auth.Identity{Role: auth.Client, Name: "ann"}, time.Now()))
	c, err := auth.Load(filepath.Join(dir, "ann"))
	must(t, err)
	party, err := auth.NewParty(c, "client")
	must(t, err)
	if c.Identity != (auth.Identity{Role: auth.Client, Name: "ann"}) || party.Name() != "ann" || !c.Identity.Covers(party) {
		t.Errorf("%+v, as %s", c.Identity, party)
	}
	root := load(t, dir, auth.Coordinator).Root
	if key, signature := c.Signing.Sign([]byte("run")); root.Verify([]byte("run"), key, signature) != nil {
		t.Error("what ann signs is refused")
	}
	for name, want := range map[string]string{"ann": "is there already", "client": "is there already", "a b": "not a valid certificate name", strings.Repeat("x", 60): "not a valid certificate name", "": "not a valid certificate name", "../x": "not a valid certificate name"} {
		if err := auth.WritePerson(dir, auth.Identity{Role: auth.User, Name: name}, time.Now()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", name, err, want)
		}
	}
	if err := auth.WritePerson(t.TempDir(), c.Identity, time.Now()); err == nil {
		t.Error("there is no authority")
	}
}

// TestExpired checks that credentials outside their validity period are rejected on loading, before any request.
func TestExpired(t *testing.T) {
	for _, years := range []int{-2, 1} {
		dir := filepath.Join(t.TempDir(), "certs")
		must(t, auth.WriteTrial(dir, nil, time.Now().AddDate(years, 0, 0)))
		if _, err := auth.Load(filepath.Join(dir, "worker")); err == nil || !strings.Contains(err.Error(), "make a new one") {
			t.Errorf("%d years from now: %v", years, err)
		}
	}
}

func TestCovers(t *testing.T) {
	id := auth.Identity{Role: auth.Worker, Name: "pool"}
	for party, want := range map[transport.PartyID]bool{"pool": true, "pool-x7": true, "pool2": false, "poo": false, "other": false, "": false, "pool-a.b": false, "pool-*": false} {
		if id.Covers(party) != want {
			t.Errorf("%s for %q: %v", id.Name, party, !want)
		}
	}
}

func TestSignatures(t *testing.T) {
	key, err := auth.NewSigningKey()
	must(t, err)
	private, public, err := key.PEM()
	must(t, err)
	same, err := auth.ParseSigningKey(private)
	must(t, err)
	other, err := auth.NewSigningKey()
	must(t, err)
	_, otherPublic, err := other.PEM()
	must(t, err)
	root, err := auth.ParseRoot(append(otherPublic, public...))
	must(t, err)
	alone, err := auth.ParseRoot(otherPublic)
	must(t, err)
	manifest := []byte("manifest")
	k, signature := same.Sign(manifest)
	for _, c := range []struct {
		name          string
		root          *auth.Root
		manifest, key []byte
		signature     []byte
		want          string // part of the error
	}{
		{"good", root, manifest, k, signature, ""},
		{"no root", nil, manifest, nil, nil, ""},
		{"unsigned", root, manifest, nil, nil, "not signed"},
		{"tampered", root, []byte("manifesto"), k, signature, "changed"},
		{"another's signature", root, manifest, k, append([]byte{signature[0] ^ 1}, signature[1:]...), "changed"},
		{"unknown key", alone, manifest, k, signature, "not in the trust root"},
		{"short key", root, manifest, k[:5], signature, "not in the trust root"},
		{"short signature", root, manifest, k, signature[:5], "changed"},
	} {
		err := c.root.Verify(c.manifest, c.key, c.signature)
		if (err == nil) != (c.want == "") || err != nil && (transport.KindOf(err) != transport.Refused || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
	if _, err := auth.ParseSigningKey(public); err == nil {
		t.Error("took a public key for a private one")
	}
	if _, err := auth.ParseRoot(private); err == nil {
		t.Error("took a private key for a trust root")
	}
}

// cluster is a server that authenticates by certificate, with its log.
type cluster struct {
	dir    string
	server *nats.Server
	mu     sync.Mutex // guards log
	log    bytes.Buffer
}

func (c *cluster) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.log.Write(p)
}

func (c *cluster) logged() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.log.String()
}

func open(t *testing.T) *cluster {
	c := &cluster{dir: trial(t)}
	coordinator := load(t, c.dir, auth.Coordinator)
	s, err := nats.Start(nats.ServerConfig{
		StoreDir: t.TempDir(), Listen: "127.0.0.1:0", TLS: coordinator.ServerTLS(), Log: slog.New(slog.NewTextHandler(c, nil)),
		Admit: func(c nats.Claim) (*nats.Permissions, error) {
			s, err := auth.Admit(c.User, c.TLS, nil)
			return (*nats.Permissions)(s), err
		},
	})
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	c.server = s
	must(t, nats.Prepare(soon(t), nats.Config{Server: s, Party: "coordinator"}, transport.DefaultLimits(), 1))
	return c
}

// await waits until the log contains a text, which the server may write after the client has disconnected.
func (c *cluster) await(t *testing.T, text string) {
	t.Helper()
	for ctx := soon(t); !strings.Contains(c.logged(), text); time.Sleep(time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatalf("%q is not in the log:\n%s", text, c.logged())
		}
	}
}

func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	t.Cleanup(cancel)
	return ctx
}

func (c *cluster) dial(t *testing.T, tls *tls.Config, party transport.PartyID) (transport.Transport, error) {
	conn, err := nats.Connect(soon(t), nats.Config{URL: c.server.URL(), Party: party, TLS: tls})
	if err == nil {
		t.Cleanup(func() { must(t, conn.Close()) })
	}
	return conn, err
}

// TestRefusedConnections checks that a peer without a certificate from the authority, or claiming a party that its
// certificate does not cover, is rejected, and that the log says why.
func TestRefusedConnections(t *testing.T) {
	c := open(t)
	worker, stranger := load(t, c.dir, auth.Worker), load(t, trial(t), auth.Worker)
	if _, err := c.dial(t, worker.ClientTLS(), "worker-1"); err != nil {
		t.Fatal(err)
	}
	server := load(t, c.dir, auth.Server)
	bare := worker.ClientTLS()
	bare.GetClientCertificate = nil
	for name, bad := range map[string]struct {
		tls    *tls.Config
		party  transport.PartyID
		logged string
	}{
		"no TLS":                   {nil, "worker-1", "TLS handshake error"},
		"no certificate":           {bare, "worker-1", "certificate"},
		"another authority":        {stranger.ClientTLS(), "worker-1", ""}, // the client disconnects first, because it rejects the server's certificate
		"party of another":         {worker.ClientTLS(), "coordinator", "does not cover party coordinator"},
		"role that never connects": {server.ClientTLS(), "server", "cannot open connections"},
	} {
		_, err := c.dial(t, bad.tls, bad.party)
		for range 50 { // a write to a closed server may lose the reason, so retry as daemons do
			if err == nil || transport.KindOf(err) != transport.Unavailable {
				break
			}
			_, err = c.dial(t, bad.tls, bad.party)
		}
		if err == nil || transport.KindOf(err) != transport.Refused {
			t.Errorf("%s: %v, want an error that is refused", name, err)
		}
		c.await(t, bad.logged)
	}
	if _, err := c.dial(t, worker.ClientTLS(), "worker-2"); err != nil {
		t.Errorf("after all that: %v", err)
	}
}

// TestPeers: only coordinators connect to coordinators.
func TestPeers(t *testing.T) {
	dir := trial(t)
	l, err := tls.Listen("tcp", "127.0.0.1:0", load(t, dir, auth.Coordinator).PeerTLS())
	must(t, err)
	defer l.Close()
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				_, _ = conn.Write([]byte{1})
			}()
		}
	}()
	reach := func(c *tls.Config) error {
		conn, err := tls.Dial("tcp", l.Addr().String(), c)
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = conn.Read(make([]byte, 1)) // with TLS 1.3 a client learns of its refusal when it reads
		return err
	}
	must(t, reach(load(t, dir, auth.Coordinator).PeerTLS()))
	for _, role := range []auth.Role{auth.Worker, auth.Client, auth.Server} {
		if err := reach(load(t, dir, role).ClientTLS()); err == nil {
			t.Errorf("a %s connected to a coordinator as one", role)
		}
	}
	if err := reach(load(t, trial(t), auth.Coordinator).PeerTLS()); err == nil {
		t.Error("a coordinator of another cluster connected")
	}
}
