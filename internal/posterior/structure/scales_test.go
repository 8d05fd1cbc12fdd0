package structure

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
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

func TestSmallSites(t *testing.T) {
	for _, c := range []struct{ sizes, want []int }{
		{nil, nil}, {[]int{1}, nil}, {[]int{2, largeSite - 1}, nil}, {[]int{largeSite}, nil}, {[]int{0, largeSite}, nil},
		{[]int{1, largeSite, 2}, []int{0, largeSite + 1, largeSite + 2}},
	} {
		m := &bundle.Manifest{Sites: []bundle.SiteInfo{{Kind: bundle.Observed}}}
		for _, size := range c.sizes {
			m.Sites, m.Dimension = append(m.Sites, bundle.SiteInfo{Kind: bundle.Latent, Offset: m.Dimension, UnconstrainedSize: size}), m.Dimension+size
		}
		if got := SmallSites(m); !slices.Equal(got, c.want) {
			t.Errorf("sites of the sizes %v: got %v, want %v", c.sizes, got, c.want)
		}
	}
}

// TestHasField: correlated effects form small cliques, and crossed factors meet only across groups.
func TestHasField(t *testing.T) {
	const n = 4 * few
	for name, c := range map[string]struct {
		meet func(i, j int32) bool
		want bool
	}{
		"independent": {func(_, _ int32) bool { return false }, false},
		"correlated":  {func(i, j int32) bool { return i/4 == j/4 }, false},
		"crossed":     {func(i, j int32) bool { return 2*i/n != 2*j/n }, false},
		"series":      {func(i, j int32) bool { return i == j+1 }, true},
	} {
		s, b := &Structure{}, sparse.NewBuilder(n)
		for i := range int32(n) {
			s.Local, s.Group = append(s.Local, i), append(s.Group, 2*i/n)
			for j := range i {
				if c.meet(i, j) {
					b.Add(i, j)
				}
			}
		}
		if s.Graph = b.Graph(); s.HasField() != c.want {
			t.Errorf("%s: got %v", name, !c.want)
		}
	}
}
