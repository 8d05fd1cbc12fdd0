package dashboard

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// stage is a Source of one run.
type stage struct{ ordered []Action }

func (*stage) Overview(context.Context) (*Overview, error) {
	return &Overview{Runs: []Run{{ID: "r"}}, Workers: []Worker{}}, nil
}

func (*stage) Detail(_ context.Context, id transport.RunID) (*RunDetail, error) {
	if id != "r" {
		return nil, transport.Errorf(transport.NotFound, "page", "there is no run %s", id)
	}
	return &RunDetail{Status: &transport.RunStatus{Run: id, Name: "<b>", State: transport.Sampling}, History: new(History)}, nil
}

func (*stage) Draws(transport.RunID) (*store.Reader, error) {
	return nil, transport.Errorf(transport.NotFound, "page", "no draws")
}

func (s *stage) Apply(_ context.Context, _ transport.RunID, o Action) error {
	s.ordered = append(s.ordered, o)
	return nil
}

// request is a browser's request.
type request struct {
	method, path, body string
	header             map[string]string // Host too
}

func (q request) send(t *testing.T, s *Server) (status int, body string, header http.Header) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), q.method, s.URL()+q.path, strings.NewReader(q.body))
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range q.header {
		if r.Header.Set(name, value); name == "Host" {
			r.Host = value
		}
	}
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	if err != nil {
		t.Fatal(err)
	}
	return reply.StatusCode, string(text), reply.Header
}

func serve(t *testing.T, doors *Sessions) (*Server, *stage) {
	t.Helper()
	source := &stage{}
	s, err := Serve(Config{Listen: "127.0.0.1:0", Source: source, Sessions: doors, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s, source
}

// TestOtherSites checks that cross-site requests are rejected: those with a foreign Host, and those from another
// origin.
func TestOtherSites(t *testing.T) {
	s, source := serve(t, nil)
	stop := `{"do":"stop"}`
	for _, c := range []struct {
		request
		want int
	}{
		{request{"GET", "/", "", nil}, 200},
		{request{"GET", "/api/runs/r", "", nil}, 200},
		{request{"GET", "/api/runs/r", "", map[string]string{"Host": "evil.example"}}, 403},
		{request{"GET", "/", "", map[string]string{"Host": "evil.example:80"}}, 403},
		{request{"GET", "/api/runs/r", "", map[string]string{"Host": "localhost:9"}}, 200}, // a port that was forwarded
		{request{"POST", "/api/runs/r", stop, map[string]string{"Origin": "http://evil.example"}}, 403},
		{request{"POST", "/api/runs/r", stop, map[string]string{"Sec-Fetch-Site": "cross-site"}}, 403},
		{request{"POST", "/api/runs/r", stop, map[string]string{"Origin": s.URL()}}, 200},
		{request{"POST", "/api/runs/r", `{"do":"stop","x":1}`, nil}, 400},
		{request{"POST", "/api/runs/r", strings.Repeat(" ", 1<<17) + stop, nil}, 400},
		{request{"GET", "/api/runs/other", "", nil}, 404},
		{request{"GET", "/api/runs/..%2f..", "", nil}, 400},
		{request{"GET", "/../page.go", "", nil}, 404},
	} {
		status, body, header := c.send(t, s)
		if status != c.want {
			t.Errorf("%s %s %v: %d, want %d: %.200s", c.method, c.path, c.header, status, c.want, body)
		}
		if !strings.Contains(header.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("%s: a page without a policy", c.path)
		}
	}
	if len(source.ordered) != 1 {
		t.Errorf("%d orders were carried out, want 1", len(source.ordered))
	}
}

// TestInside checks that with Sessions nothing is visible without a session, and that a viewer can neither change
// anything nor create a link that can.
func TestInside(t *testing.T) {
	s, source := serve(t, NewSessions(objects(t), false))
	for _, path := range []string{"/api/overview", "/api/runs/r", "/api/runs/r/names", "/api/runs/r/trace", "/api/runs/r/picture/ranks"} {
		for _, key := range []string{"", "Bearer x"} {
			if status, body, _ := (request{"GET", path, "", map[string]string{"Authorization": key}}).send(t, s); status != 401 || strings.Contains(body, `"runs"`) {
				t.Errorf("%s with the key %q: %d %s", path, key, status, body)
			}
		}
	}
	enter := func(link string) map[string]string {
		t.Helper()
		_, key, _ := strings.Cut(link, "#key=")
		status, body, _ := request{"POST", "/api/enter", `{"key":"` + key + `"}`, nil}.send(t, s)
		var got struct{ Session string }
		if err := json.Unmarshal([]byte(body), &got); err != nil || status != 200 {
			t.Fatalf("%s lets nobody in: %d %s", link, status, body)
		}
		return map[string]string{"Authorization": "Bearer " + got.Session}
	}
	link, err := s.Link(t.Context(), Visitor{Name: "ann", Change: true})
	if err != nil {
		t.Fatal(err)
	}
	ann := enter(link)
	_, body, _ := request{"POST", "/api/link", `{}`, ann}.send(t, s)
	var shared struct{ Link string }
	if err := json.Unmarshal([]byte(body), &shared); err != nil {
		t.Fatal(err)
	}
	bob := enter(shared.Link)
	for _, c := range []struct {
		who  map[string]string
		want int
	}{{ann, 200}, {bob, 403}} {
		if status, body, _ := (request{"GET", "/api/runs/r", "", c.who}).send(t, s); status != 200 || !strings.Contains(body, `"name":"\u003cb\u003e"`) {
			t.Errorf("%d %s", status, body)
		}
		if status, body, _ := (request{"POST", "/api/runs/r", `{"do":"remove"}`, c.who}).send(t, s); status != c.want {
			t.Errorf("an order: %d %s, want %d", status, body, c.want)
		}
	}
	if len(source.ordered) != 1 || source.ordered[0].By != "ann" {
		t.Errorf("orders %v, want one by ann", source.ordered)
	}
}
