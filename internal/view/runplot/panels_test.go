package runplot

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// TestPanels checks which parameters of a multilevel model share an axis, and their order.
func TestPanels(t *testing.T) {
	s := &results.Summary{Run: &store.Run{}}
	var all []*results.Parameter
	for _, site := range []struct {
		name  string
		shape []int
		sizes []float64
	}{
		{"x", nil, []float64{3}}, {"dose", []int{2}, []float64{0.01, -20}}, {"income", nil, []float64{0.001}},
		{"Intercept", nil, []float64{5}}, {"sigma", nil, []float64{5}}, {"sd_g", []int{2}, []float64{5, 0.01}},
		{"cor_g", []int{1}, []float64{0.5}}, {"r_g", []int{2, 2}, []float64{1, 1, 1, 1}},
	} {
		stored := store.Site{Name: site.name, Shape: site.shape}
		s.Run.Schema.Sites = append(s.Run.Schema.Sites, stored)
		for i, name := range store.FlatNames(stored) {
			p := &results.Parameter{Name: name, Label: name, Site: site.name}
			p.QLow, p.QHigh = min(0, site.sizes[i]), max(0, site.sizes[i])
			all = append(all, p)
		}
	}
	var got []string
	for _, g := range ByRole(s, []string{"y", "x", "dose", "income", "g"}, all) {
		for _, panel := range g.Panels(s) {
			var names []string
			for _, row := range panel.Rows {
				names = append(names, row.Name)
			}
			got = append(got, strings.Join(names, " "))
		}
	}
	want := []string{"Intercept", "x dose[0] dose[1]", "income", "sd_g[0]", "sd_g[1]", "cor_g[0]", "sigma", "r_g[0,0] r_g[1,0]", "r_g[0,1] r_g[1,1]"}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
