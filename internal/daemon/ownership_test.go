package daemon_test

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/daemon"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// shared is a coordinator with certificates and a dashboard. It has no workers, so its runs stay active.
type shared struct {
	t     *testing.T
	ctx   context.Context
	certs string
	dir   string
	url   string
	stop  func()
}

func newShared(t *testing.T, users ...string) *shared {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	t.Cleanup(cancel)
	s := &shared{t: t, ctx: ctx, certs: filepath.Join(t.TempDir(), "certs"), dir: t.TempDir()}
	must(t, auth.WriteTrial(s.certs, []string{"127.0.0.1"}, time.Now()))
	for _, name := range users {
		s.issue(name)
	}
	s.start()
	t.Cleanup(func() { s.stop() })
	return s
}

func (s *shared) issue(name string) {
	must(s.t, auth.WritePerson(s.certs, auth.Identity{Role: auth.User, Name: name}, time.Now()))
}

func (s *shared) load(name string) *auth.Credentials {
	c, err := auth.Load(filepath.Join(s.certs, name))
	must(s.t, err)
	return c
}

func (s *shared) start() {
	ready, ended := make(chan string, 1), make(chan error, 1)
	common := config.Common{Credentials: s.load("coordinator"), Log: slog.New(slog.DiscardHandler), Ready: func(url string) { ready <- url }}
	running, stop := context.WithCancel(s.ctx)
	go func() {
		ended <- daemon.RunCoordinator(running, config.Coordinator{Common: common, Dir: s.dir, Listen: "127.0.0.1:0", Page: "127.0.0.1:0", ID: "coordinator"})
	}()
	select {
	case s.url = <-ready:
	case err := <-ended:
		s.t.Fatal(err)
	}
	s.stop = func() {
		stop()
		must(s.t, <-ended)
	}
}

func (s *shared) dial(name string) *client.Client {
	s.t.Helper()
	c, err := client.Dial(s.ctx, s.url, s.load(name))
	must(s.t, err)
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

func (s *shared) submit(c *client.Client, name string) transport.RunID {
	s.t.Helper()
	m, err := model.New("normal", tensor.F64, func(c *model.Context, _ struct{}) { c.Sample("x", dist.Normal(0, 1)) }, nil)
	must(s.t, err)
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Chains, cfg.Warmup, cfg.Draws = new(uint64), 1, 20, 20
	work, manifest, err := dispatch.Manifest(cfg, modeldata.Model{Model: m}, dispatch.DefaultClusterOptions())
	must(s.t, err)
	must(s.t, work.Put(s.ctx, c.Put(), manifest))
	run, err := c.Submit(s.ctx, manifest, name, 0)
	must(s.t, err)
	return run
}

// browser is a dashboard session.
type browser struct {
	t             *testing.T
	base, session string
}

func (s *shared) signIn(c *client.Client) browser {
	link, err := c.Page(s.ctx, true)
	must(s.t, err)
	return signIn(s.t, link)
}

func signIn(t *testing.T, link string) browser {
	base, key, _ := strings.Cut(link, "/#key=")
	b := browser{t: t, base: base}
	b.session = b.field("POST", "enter", `{"key":"`+key+`"}`, "session")
	return b
}

func (b browser) do(method, route, body string) (status int, text string) {
	r, err := http.NewRequest(method, b.base+"/api/"+route, strings.NewReader(body))
	must(b.t, err)
	r.Header.Set("Authorization", "Bearer "+b.session)
	reply, err := http.DefaultClient.Do(r)
	must(b.t, err)
	defer reply.Body.Close()
	all, err := io.ReadAll(reply.Body)
	must(b.t, err)
	return reply.StatusCode, string(all)
}

// field returns one string of a reply.
func (b browser) field(method, route, body, key string) string {
	var reply map[string]string
	_, text := b.do(method, route, body)
	must(b.t, json.Unmarshal([]byte(text), &reply))
	return reply[key]
}

func (b browser) signedIn() bool {
	status, _ := b.do("GET", "overview", "")
	return status != http.StatusUnauthorized
}

// Users change only their own runs and data sets, also after a restart. Client certificates may change all.
func TestOwnership(t *testing.T) {
	t.Parallel()
	s := newShared(t, "ann", "bob")
	ann, bob := s.dial("ann"), s.dial("bob")
	hers, his, common := s.submit(ann, "radon"), s.submit(bob, "radon"), s.submit(s.dial("client"), "")
	s.submit(bob, string(hers))
	for _, word := range []string{"radon", string(hers)} {
		if r, err := ann.Find(s.ctx, word); err != nil || r.Run != hers {
			t.Errorf("for ann, %s is %s: %v", word, r.Run, err)
		}
	}
	if r, err := ann.Latest(s.ctx); err != nil || r.Run != hers {
		t.Errorf("ann's latest run is %s: %v", r.Run, err)
	}
	file := filepath.Join(t.TempDir(), "x.csv")
	must(t, os.WriteFile(file, []byte("x\n1\n"), 0o600))
	must(t, ann.PutData(s.ctx, "rows", []string{file}))
	s.stop()
	s.start()
	ann, bob = s.dial("ann"), s.dial("bob")
	for what, err := range map[string]error{
		"stop": bob.Stop(s.ctx, hers, "", false), "resume": bob.Resume(s.ctx, hers, 0), "extend": bob.Extend(s.ctx, hers, 99, 0),
		"remove": bob.Remove(s.ctx, hers, true), "remove a client's": bob.Remove(s.ctx, common, true),
		"remove data": bob.DropData(s.ctx, "rows"), "drain": bob.Drain(s.ctx, "worker"),
	} {
		if transport.KindOf(err) != transport.Refused || !strings.Contains(err.Error(), "administrator") {
			t.Errorf("bob tries to %s: %v", what, err)
		}
	}
	if status, err := bob.Status(s.ctx, hers); err != nil || status.State != transport.Waiting || status.Target != 20 {
		t.Fatalf("ann's run is %+v: %v", status, err)
	}
	admin := s.dial("client")
	for i, err := range []error{
		ann.Stop(s.ctx, hers, "", false), ann.Resume(s.ctx, hers, 0), ann.Extend(s.ctx, hers, 99, 0), ann.Remove(s.ctx, hers, true),
		ann.Remove(s.ctx, hers, true), ann.DropData(s.ctx, "rows"), admin.Stop(s.ctx, his, "", false), admin.Remove(s.ctx, his, false),
	} {
		if err != nil {
			t.Errorf("permitted change %d: %v", i, err)
		}
	}
}

func TestOwnershipOnDashboard(t *testing.T) {
	t.Parallel()
	s := newShared(t, "ann", "bob")
	conn := s.dial("ann")
	route := "runs/" + string(s.submit(conn, ""))
	ann, bob, admin := s.signIn(conn), s.signIn(s.dial("bob")), s.signIn(s.dial("client"))
	for b, want := range map[browser]string{ann: `"orders":["stop"`, bob: `"orders":[]`, admin: `"orders":["stop"`} {
		if _, text := b.do("GET", route, ""); !strings.Contains(text, want) {
			t.Errorf("want %s in %s", want, text)
		}
	}
	for _, step := range []struct {
		by     browser
		action string
	}{{ann, `{"do":"stop"}`}, {admin, `{"do":"resume"}`}, {ann, `{"do":"extend","draws":99}`}, {admin, `{"do":"stop"}`}, {ann, `{"do":"remove"}`}} {
		if status, text := bob.do("POST", route, step.action); status != http.StatusForbidden || !strings.Contains(text, "belongs to ann") {
			t.Errorf("bob's %s: %d %s", step.action, status, text)
		}
		if status, text := step.by.do("POST", route, step.action); status != http.StatusOK {
			t.Errorf("%s: %d %s", step.action, status, text)
		}
	}
}

// Revocation ends a certificate's connections, sessions and shared links while the coordinator runs. A new certificate
// of the same name owns the old runs, and others are not affected.
func TestRevocation(t *testing.T) {
	t.Parallel()
	s := newShared(t, "ann", "bob")
	ann, bob := s.dial("ann"), s.dial("bob")
	run, hers, his := s.submit(ann, ""), s.signIn(ann), s.signIn(bob)
	guest := signIn(t, hers.field("POST", "link", "", "link"))
	if !guest.signedIn() {
		t.Fatal("a shared link does not work")
	}
	_, err := auth.Revoke(s.certs, "ann")
	must(t, err)
	if _, err := ann.Watch(s.ctx, run, func(*transport.RunStatus) {}); err == nil || !strings.Contains(err.Error(), "revoked") {
		t.Errorf("an open connection ends with %v", err)
	}
	if hers.signedIn() || guest.signedIn() || !his.signedIn() {
		t.Errorf("signed in: ann %v, her guest %v, bob %v", hers.signedIn(), guest.signedIn(), his.signedIn())
	}
	if _, err := client.Dial(s.ctx, s.url, s.load("ann")); err == nil || !strings.Contains(err.Error(), "revoked") {
		t.Errorf("a new connection: %v", err)
	}
	must(t, bob.Ready(s.ctx))
	must(t, os.RemoveAll(filepath.Join(s.certs, "ann")))
	s.issue("ann")
	again := s.dial("ann")
	must(t, again.Stop(s.ctx, run, "", false))
	if !s.signIn(again).signedIn() {
		t.Error("the new certificate opens no session")
	}
}
