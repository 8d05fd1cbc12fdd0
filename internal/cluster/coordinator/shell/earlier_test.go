package shell

import (
	"testing"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestEarlierOfRemovedRun checks that rewinding a lease whose run has just been removed reports that the run is not
// found.
func TestEarlierOfRemovedRun(t *testing.T) {
	d := &leaseService{catalog: &catalog{view: func(f func(*coordinator.Machine)) { f(&coordinator.Machine{}) }}}
	if _, err := d.rewind(t.Context(), &transport.Grant{Lease: transport.LeaseRef{Run: "gone"}, Next: 4}); transport.KindOf(err) != transport.NotFound {
		t.Errorf("%v, want that the run is not found", err)
	}
}
