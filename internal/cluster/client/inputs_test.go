package client

import (
	"context"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// full is a store with no space left.
type full struct{ transport.Objects }

func (full) Put(context.Context, []byte) (transport.Digest, error) {
	return transport.Digest{}, transport.Errorf(transport.Unavailable, "put", "timeout waiting for ack")
}

// TestFullCluster checks that submitting to a full cluster gives an error that says what to check.
func TestFullCluster(t *testing.T) {
	if _, err := (inputs{full{}}).Put(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "is a coordinator's disk full?") || !strings.HasSuffix(err.Error(), "(timeout waiting for ack)") {
		t.Errorf("%v", err)
	}
}
