package webhook

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

// ntfy shows the body as it is, so it must not get JSON.
func TestPlainText(t *testing.T) {
	if body, kind, err := encode("ntfy.example.org", "done"); string(body) != "done" || !strings.HasPrefix(kind, "text/plain") || err != nil {
		t.Errorf("%s as %s, %v", body, kind, err)
	}
}

func TestRateLimit(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		headers []string // Retry-After of the responses with status 429, after which the service accepts the text
		waits   []time.Duration
		problem string
	}{
		{[]string{"7", "0.5", "Sun, 06 Nov 1994 08:49:37 GMT"}, []time.Duration{7 * s, s / 2, 0}, ""},
		{[]string{"", "-1", "NaN", "soon", ""}, []time.Duration{s, 2 * s, 4 * s, 8 * s}, "429 Too Many Requests"},
		{[]string{"40", "40"}, []time.Duration{40 * s}, "asks to wait 40s"},
		{[]string{"1e300"}, nil, "asks to wait"},
	} {
		requests := 0
		hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); !strings.Contains(string(body), "done") {
				t.Errorf("request %d has the body %q", requests, body)
			}
			if requests++; requests <= len(c.headers) {
				w.Header().Set("Retry-After", c.headers[requests-1])
				w.WriteHeader(http.StatusTooManyRequests)
			}
		}))
		var waits []time.Duration
		err := post(t.Context(), hook.URL+"/secret", "done", func(d time.Duration) <-chan time.Time {
			waits = append(waits, d)
			return time.After(0)
		})
		hook.Close()
		if !slices.Equal(waits, c.waits) || requests != len(waits)+1 || (err == nil) != (c.problem == "") {
			t.Errorf("%q: %d requests, waits %v, %v", c.headers, requests, waits, err)
		}
		if err != nil && (!strings.Contains(err.Error(), c.problem) || strings.Contains(err.Error(), "secret")) {
			t.Errorf("%q: %v, want %q", c.headers, err, c.problem)
		}
	}
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	if d := retryDelay("Thu, 01 Jan 2026 00:00:30 GMT", now, 0); d != 30*s {
		t.Errorf("a date in 30 s gives %v", d)
	}
}
