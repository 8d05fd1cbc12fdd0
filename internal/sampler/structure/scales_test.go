package structure

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/bundle"
)

func TestScalesOfSmallSitesComeFirst(t *testing.T) {
	m := &bundle.Manifest{Sites: []bundle.SiteInfo{
		{Kind: bundle.Latent, Constraint: "positive", Offset: 0, UnconstrainedSize: 2},
		{Kind: bundle.Latent, Constraint: "real", Offset: 2, UnconstrainedSize: 1},
		{Kind: bundle.Latent, Constraint: Circular, Offset: 3, UnconstrainedSize: 1},
		{Kind: bundle.Latent, Constraint: "in [0, 1]", Offset: 4, UnconstrainedSize: 1},
		{Kind: bundle.Latent, Constraint: "positive", Offset: 5},
		{Kind: bundle.Observed, Constraint: "positive"},
	}}
	if got := Scales(m); !slices.Equal(got, []int{4, 0, 1}) {
		t.Errorf("got %v", got)
	}
}
