package daemon

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// TestInsist checks that a worker waiting for its cluster logs that occasionally, not at every attempt.
func TestInsist(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said strings.Builder
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()
		got, err := retryConnect(ctx, slog.New(slog.NewTextHandler(&said, nil)), func(context.Context) (transport.Transport, error) {
			return nil, transport.Errorf(transport.Unavailable, "connect", "no servers")
		})
		if n := strings.Count(said.String(), "no servers"); got != nil || err != nil || n != 3 {
			t.Errorf("%v, %v, said %d times in 150 s, want 3:\n%s", got, err, n, &said)
		}
	})
}
