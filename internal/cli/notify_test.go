package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestNotify checks that a chat webhook receives the outcome of a run, and that its response does not affect the run.
func TestNotify(t *testing.T) {
	var got map[string]string
	status := http.StatusOK
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(r.Body)
		if got = nil; err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" || json.Unmarshal(text, &got) != nil {
			t.Errorf("%s of %s, %v", r.Method, text, err)
		}
		w.WriteHeader(status)
	}))
	defer hook.Close()
	wrong := errors.New("data \"y\" is missing")
	for _, c := range []struct {
		err    error
		status int
		want   string
	}{{nil, 200, "sales: 4 chains"}, {wrong, 200, `sales failed: data "y" is missing`}, {errInterrupted, 200, "sales was interrupted"}, {nil, 500, "sales: 4 chains"}, {wrong, 302, "sales failed"}} {
		var told bytes.Buffer
		cmd := &command{Program: &Program{}, Streams: Streams{Err: &told}}
		status = c.status
		n := notifyFlag{hook.URL + "/secret"}
		err := n.during(context.Background(), cmd, "sales", func() error { cmd.outcome = "sales: 4 chains"; return c.err })
		if err != c.err || !strings.HasPrefix(got["text"], c.want) || got["content"] != got["text"] {
			t.Errorf("%v: the run ends with %v, and %q is told", c.err, err, got)
		}
		if bad := c.status != 200; (told.Len() > 0) != bad || strings.Contains(told.String(), "secret") {
			t.Errorf("status %d: %q", c.status, told.String())
		}
	}
}

// TestNotifyNobody checks that an unreachable webhook does not affect the run, and that an invalid URL is reported
// before it starts.
func TestNotifyNobody(t *testing.T) {
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	var told bytes.Buffer
	c := &command{Program: &Program{}, Streams: Streams{Err: &told}}
	ran := false
	run := func() error { ran = true; return nil }
	if err := (&notifyFlag{gone.URL + "/secret"}).during(context.Background(), c, "m", run); err != nil || !ran || !strings.Contains(told.String(), "cannot reach") || strings.Contains(told.String(), "secret") {
		t.Errorf("%v, %q", err, told.String())
	}
	ran = false
	for _, address := range []string{"hook", "file:///etc/passwd", "https://", "ftp://127.0.0.1/x"} {
		if err := (&notifyFlag{address}).during(context.Background(), c, "m", run); err == nil || ran {
			t.Errorf("%s: %v", address, err)
		}
	}
}
