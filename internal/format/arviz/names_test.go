package arviz

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// TestNames: no variable has the name of a dimension or of another variable, and coordinates go with their dimension.
func TestNames(t *testing.T) {
	vector := func(name, dim string, labels ...string) store.Site {
		return store.Site{Name: name, Shape: []int{2}, Dims: []string{dim}, Coords: map[string][]string{dim: labels}}
	}
	for _, c := range []struct {
		sites []store.Site
		want  string
		notes int
	}{
		{[]store.Site{{Name: "draw"}, {Name: "chain"}, {Name: "site:draw"}}, "site:draw site:chain site:draw_", 3},
		{[]store.Site{vector("chain", "chain", "a", "b")}, "site:chain(site:chain_dim_0[a b])", 2},
		{[]store.Site{vector("x", "draw", "a", "b")}, "x(x_dim_0[a b])", 1},
		{[]store.Site{vector("x", "shop", "a", "b"), {Name: "shop"}}, "x(x_dim_0[a b]) shop", 1},
		{[]store.Site{{Name: "shop"}, vector("x", "shop", "a", "b")}, "shop x(x_dim_0[a b])", 1},
		{[]store.Site{vector("shop", "shop", "a", "b")}, "shop(shop_dim_0[a b])", 0},
		{[]store.Site{vector("x", ""), {Name: "x_dim_0"}}, "x(x_dim_0_[]) x_dim_0", 1},
		{[]store.Site{vector("km/h", "a/b", "a", "b"), {Name: "km_h"}}, "km_h(a_b[a b]) km_h_", 3},
		{[]store.Site{vector("x", "k", "a", "b"), vector("y", "k", "c", "d"), vector("z", "k")}, "x(k[a b]) y(y_dim_0[c d]) z(k[a b])", 0},
	} {
		var g Group
		for _, site := range c.sites {
			g.Add(site, drawn, slices.Concat([]int{1, 1}, site.Shape), nil)
		}
		var got []string
		for _, v := range g.Variables {
			text := v.Name
			for _, dim := range v.Dims[2:] {
				text += fmt.Sprintf("(%s%v)", dim, g.Coords[dim])
			}
			got = append(got, text)
		}
		if strings.Join(got, " ") != c.want || len(g.Renamed) != c.notes {
			t.Errorf("got %q with the notes %q, want %s", got, g.Renamed, c.want)
		}
	}
}
