package shell

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// people are those whose runs share a cluster's workers.
type people struct {
	view   func(func(*coordinator.Machine))
	book   *book
	limits func() *coordinator.Limits // that hold now; nil: there are none
}

// claims returns what runs that go on may have of the workers.
func (p *people) claims(ctx context.Context) map[coordinator.RunID]coordinator.Claim {
	var runs []coordinator.RunID
	p.view(func(m *coordinator.Machine) { runs = m.Running() })
	out := map[coordinator.RunID]coordinator.Claim{}
	bounds := p.bounds()
	for _, run := range runs {
		c := coordinator.Claim{Share: 1}
		if s, err := p.book.submission(ctx, transport.RunID(run)); err == nil { // else whoever gets a lease of it says why it can't be read
			c = coordinator.Claim{Share: s.share, Bounds: bounds(s.by)}
		}
		out[run] = c
	}
	return out
}

// bounds returns a function that returns the bounds of a person.
func (p *people) bounds() func(by string) []*coordinator.Bound {
	if p.limits == nil {
		return func(string) []*coordinator.Bound { return nil }
	}
	return p.limits().Bounds()
}

// bound says which limit keeps a run from workers; "" where none does.
func (p *people) bound(ctx context.Context, run coordinator.RunID) string {
	claims := p.claims(ctx)
	leased := map[*coordinator.Bound]uint64{}
	p.view(func(m *coordinator.Machine) {
		for id, c := range claims {
			state, _ := m.Progress(id)
			for _, b := range c.Bounds {
				leased[b] += uint64(state.Leases)
			}
		}
	})
	for _, b := range claims[run].Bounds {
		if leased[b] >= b.Most {
			return fmt.Sprintf("%s may use %d of the cores at once (--limits of the coordinator), and other runs have them: it waits for its turn", b.Name, b.Most)
		}
	}
	return ""
}
