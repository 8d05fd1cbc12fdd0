package client_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// flaky is an object store that is temporarily unavailable.
type flaky struct {
	transport.Transport
	until time.Time
}

type flakyObjects struct {
	transport.Objects
	until time.Time
}

func (f *flaky) Objects(b transport.Bucket) transport.Objects {
	return &flakyObjects{f.Transport.Objects(b), f.until}
}

func (o *flakyObjects) Get(ctx context.Context, name transport.Digest, limit int64) ([]byte, error) {
	if time.Now().Before(o.until) {
		return nil, transport.Errorf(transport.Unavailable, "get", "no server leads")
	}
	return o.Objects.Get(ctx, name, limit)
}

// TestPullOutlastsCoordinator checks that a coordinator that dies while a run's files are assembled or downloaded
// delays a client only by seconds, that a busy one is polled again, and that progress is reported.
func TestPullOutlastsCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		bus, err := memory.New(transport.DefaultLimits())
		must(t, err)
		leader := bus.Connect()
		defer leader.Close()
		requests, err := leader.Subscribe(t.Context(), transport.Filter{Channel: transport.Control})
		must(t, err)
		text, err := leader.Objects(transport.Outcome).Put(t.Context(), []byte("{}"))
		must(t, err)
		file := transport.File{Name: "run.json", Object: transport.Object{Digest: text, Size: 2}}
		asked := 0
		go func() {
			for ; ; asked++ {
				r, err := requests.Next(t.Context())
				switch {
				case err != nil:
					return
				case asked == 0: // it dies
				case asked%2 == 0 && asked < 8: // and so do the next ones
				case asked < 8:
					_ = transport.Answer(t.Context(), r, nil, transport.Errorf(transport.Unavailable, "pull", "%s: 40 %%", transport.Preparing))
				default:
					_ = transport.Answer(t.Context(), r, &transport.Pulled{Files: []transport.File{file}}, nil)
				}
			}
		}()
		begun := time.Now()
		c, err := client.New(&flaky{bus.Connect(), begun.Add(45 * time.Second)}, "client-1", nil)
		must(t, err)
		defer c.Close()
		var told []client.Fetching
		c.Fetching = func(f client.Fetching) { told = append(told, f) }
		dir := t.TempDir()
		must(t, c.Pull(t.Context(), "r", checkpoints, dir))
		synctest.Wait() // until the leader has counted its last request
		if took := time.Since(begun); took > 55*time.Second || asked != 9 {
			t.Errorf("it took %v, and %d requests", took, asked)
		}
		prepared := client.Fetching{Prepared: transport.Preparing + ": 40 %"}
		if want := []client.Fetching{prepared, prepared, prepared, prepared}; !slices.Equal(told, want) {
			t.Errorf("told %+v, want %+v", told, want)
		}
		if data, err := os.ReadFile(filepath.Join(dir, "run.json")); err != nil || string(data) != "{}" {
			t.Errorf("%q, %v", data, err)
		}
	})
}
