package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/pkg/store"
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
			t.Errorf("%v is told as %q, want %q", reason, got, want)
		}
	}
}

// TestRoom checks that if a cluster run's directory cannot be created, the run is rejected up front if the user named
// it, and is otherwise downloaded to a temporary directory.
func TestRoom(t *testing.T) {
	t.Chdir(t.TempDir())
	c := &command{}
	defer c.clear()
	dir := filepath.Join(runsDir, "schools")
	if at, err := c.downloadDir(dir, true); err != nil || at != dir {
		t.Errorf("%s, %v, want %s", at, err, dir)
	}
	if left, err := os.ReadDir(runsDir); err != nil || len(left) > 0 {
		t.Errorf("left are %v, %v", left, err)
	}
	if err := errors.Join(os.Remove(runsDir), os.WriteFile(runsDir, nil, 0o600)); err != nil { // simulates a read-only file system
		t.Fatal(err)
	}
	if at, err := c.downloadDir(dir, true); err != nil || !store.Vacant(at) || at == dir {
		t.Errorf("%s, %v, want a directory elsewhere", at, err)
	}
	if at, err := c.downloadDir(dir, false); err == nil {
		t.Errorf("%s, which can't be written", at)
	}
}
