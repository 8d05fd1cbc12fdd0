package remote

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// TestSilence checks that a timeout is explained in the user's terms.
func TestSilence(t *testing.T) {
	for want, reason := range map[string]error{
		"the connection is lost, and the address does not answer: check the coordinator and any kubectl port-forward or SSH tunnel": fmt.Errorf(
			"%w: %w", natsclient.ErrLost, context.DeadlineExceeded),
		"no coordinator answers": fmt.Errorf("request: %w", context.DeadlineExceeded),
		"no coordinator leads it yet (elections are going on); if this persists, see their logs (a full disk, for example)": errors.New("elections are going on"),
	} {
		if got := waitReason(reason); got != want {
			t.Errorf("%v is reported as %q, want %q", reason, got, want)
		}
	}
}
