package daemon_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/daemon"
	"github.com/drey-sampler/drey/internal/provision/config"
)

// TestDaemons checks that a coordinator becomes ready, reports that in its health check, answers requests and locks its
// directory; that a worker joins it; that both shut down on request; and that the coordinator restarts from disk.
func TestDaemons(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dir := t.TempDir()
	left := filepath.Join(dir, "fetching", "drey-pull-1") // left by a process killed during a download
	for range 2 {
		if err := os.MkdirAll(left, 0o700); err != nil {
			t.Fatal(err)
		}
		observed, ready := &addresses{found: make(chan string, 1)}, make(chan string, 2)
		common := config.Common{Observe: "127.0.0.1:0", Log: slog.New(observed), Ready: func(url string) { ready <- url }}
		running, stop := context.WithCancel(ctx)
		ended := make(chan error, 2)
		go func() {
			ended <- daemon.RunCoordinator(running, config.Coordinator{Common: common, Dir: dir, Listen: "127.0.0.1:0", ID: "coordinator"})
		}()
		url := <-ready
		if text := get(t, <-observed.found+"/readyz"); text != "ok\n" {
			t.Errorf("a coordinator that is ready says %q", text)
		}
		if _, err := os.Stat(left); !os.IsNotExist(err) {
			t.Errorf("what a process left that was killed is there: %v", err)
		}
		second := config.Coordinator{Common: config.Common{Log: slog.New(slog.DiscardHandler)}, Dir: dir, Listen: "127.0.0.1:0", ID: "coordinator"}
		if err := daemon.RunCoordinator(running, second); err == nil || !strings.Contains(err.Error(), "is in use by another coordinator") {
			t.Errorf("a second coordinator in the same directory: %v", err)
		}
		go func() {
			ended <- daemon.RunWorker(running, config.Worker{Common: common, NATS: url, Engine: "wasm", Slots: 1})
		}()
		<-ready
		c, err := client.Dial(ctx, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		for { // it registers after it is connected
			workers, err := c.Workers(ctx)
			if err != nil {
				t.Fatal(err)
			}
			if len(workers) > 0 {
				break
			}
			time.Sleep(5 * time.Millisecond)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
		stop()
		if err := errors.Join(<-ended, <-ended); err != nil {
			t.Errorf("ended with %v", err)
		}
	}
}

// addresses records the addresses of the metrics and health endpoints.
type addresses struct{ found chan string }

func (a *addresses) Enabled(context.Context, slog.Level) bool { return true }

func (a *addresses) Handle(_ context.Context, r slog.Record) error {
	if r.Message == "serving metrics and health checks" {
		r.Attrs(func(x slog.Attr) bool {
			if x.Key == "at" {
				select {
				case a.found <- x.Value.String():
				default:
				}
			}
			return true
		})
	}
	return nil
}

func (a *addresses) WithAttrs([]slog.Attr) slog.Handler { return a }

func (a *addresses) WithGroup(string) slog.Handler { return a }

func get(t *testing.T, url string) string {
	t.Helper()
	r, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
