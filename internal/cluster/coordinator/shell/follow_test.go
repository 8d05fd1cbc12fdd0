package shell

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// powerless is a replica that keeps being elected but cannot write.
type powerless struct{ elected chan bool }

func (p powerless) Leadership() <-chan bool { return p.elected }

func (p powerless) Lead() (uint64, error) { return 0, errors.New("no space is left") }

// TestPowerless checks that a coordinator with a full disk logs that occasionally, not four times a second.
func TestPowerless(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said strings.Builder
		s := &Shell{cfg: Config{Log: slog.New(slog.NewTextHandler(&said, nil))}}
		elected := make(chan bool, 1)
		elected <- true
		ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
		defer cancel()
		s.follow(ctx, powerless{elected})
		if n := strings.Count(said.String(), "no space is left"); n != 3 {
			t.Errorf("said %d times in 150 s, want 3:\n%s", n, &said)
		}
	})
}
