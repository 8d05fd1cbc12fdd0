package client

import (
	"context"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// full is a store without room.
type full struct{ transport.Objects }

func (full) Put(context.Context, []byte) (transport.Digest, error) {
	return transport.Digest{}, transport.Errorf(transport.Unavailable, "put", "timeout waiting for ack")
}

// TestFullCluster: who submits to a cluster without room learns what to look for.
func TestFullCluster(t *testing.T) {
	if _, err := (inputs{full{}}).Put(t.Context(), nil); err == nil || !strings.Contains(err.Error(), "is a coordinator's disk full?") || !strings.HasSuffix(err.Error(), "(timeout waiting for ack)") {
		t.Errorf("%v", err)
	}
}
