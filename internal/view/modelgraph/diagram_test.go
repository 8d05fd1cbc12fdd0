package modelgraph

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/pkg/model"
)

// large has sites in two nested plates and outside them. Each depends on up to three earlier sites.
func large(n int) *model.Structure {
	g := &model.Structure{Plates: []model.PlateInfo{{Name: "country", Size: 3}, {Name: "city", Size: 7}, {Name: "year", Size: 20}}}
	plates := [][]string{nil, {"country"}, {"country", "city"}, {"year"}, nil}
	for i := range n {
		s := model.StructureSite{Name: fmt.Sprintf("site_%d", i), Kind: model.Latent, Distribution: "Normal", Plates: plates[i%5]}
		for _, back := range []int{1 + i%7, 3 + i%5, 11} {
			if name := fmt.Sprintf("site_%d", i-back); back <= i && i%3 != 0 && !slices.Contains(s.Parents, name) {
				s.Parents = append(s.Parents, name)
			}
		}
		g.Sites = append(g.Sites, s)
	}
	return g
}

// TestLayout checks that sites are below their parents and do not overlap, and that a plate's box encloses exactly its
// own sites.
func TestLayout(t *testing.T) {
	for _, n := range []int{0, 1, 2, 3, 12, 40, 150} {
		l := layOut(large(n))
		for i, a := range l.sites {
			for _, p := range l.parent[i] {
				if l.sites[p].bottom >= a.top {
					t.Errorf("%d sites: %d is not below its parent %d", n, i, p)
				}
			}
			if a.x < 0 || a.x+a.width > l.width {
				t.Errorf("%d sites: %d is at column %d of %d", n, i, a.x, l.width)
			}
			for j, b := range l.sites[:i] {
				if a.meets(b) {
					t.Errorf("%d sites: %d is upon %d", n, i, j)
				}
			}
			for _, b := range l.boxes {
				if in := slices.Contains(l.graph.Sites[i].Plates, b.name); in != a.meets(b.extent) {
					t.Errorf("%d sites: %d and the plate %s: in it %v, drawn so %v", n, i, b.name, in, !in)
				}
			}
		}
	}
}

// TestArrows checks that arrows do not cross needlessly.
func TestArrows(t *testing.T) {
	site := func(name string, plate string, parents ...string) model.StructureSite {
		s := model.StructureSite{Name: name, Parents: parents}
		if plate != "" {
			s.Plates = []string{plate}
		}
		return s
	}
	for name, sites := range map[string][]model.StructureSite{
		"two pairs": {site("a", ""), site("b", ""), site("c", ""), site("d", ""), site("y", "", "a", "c"), site("z", "", "b", "d")},
		"a trend": {site("sd_level", ""), site("sd_slope", ""), site("noise", ""), site("level0", ""), site("slope0", ""),
			site("slope", "year", "sd_slope", "slope0"), site("level", "year", "sd_level", "level0"), site("y", "year", "noise", "level")},
		"plates":     {site("a", "left"), site("b", "right"), site("c", ""), site("y", "one", "b"), site("z", "two", "a", "c")},
		"a long way": {site("a", ""), site("b", "", "a"), site("c", "", "b"), site("d", "", "a", "c")},
	} {
		l := layOut(&model.Structure{Sites: sites, Plates: []model.PlateInfo{{Name: "year", Size: 2}, {Name: "left"}, {Name: "right"}, {Name: "one"}, {Name: "two"}}})
		u := localSearch{layout: l}
		for i, parents := range l.parent {
			for _, p := range parents {
				u.arrows = append(u.arrows, arrow{p, i})
			}
		}
		if bad := int(u.evaluate() / crossing); bad > 0 {
			t.Errorf("%s: %d crossings", name, bad)
		}
	}
}

// TestSVG checks that the diagram is well-formed XML for any names, which are escaped as text.
func TestSVG(t *testing.T) {
	g := large(40)
	g.Sites[3].Name = `<script>"a"&b`
	g.Sites[4].Kind, g.Sites[5].Kind, g.Sites[6].Kind = model.Observed, model.Deterministic, model.FactorSite
	g.Sites = slices.DeleteFunc(g.Sites, func(s model.StructureSite) bool { return slices.Contains(s.Parents, "site_3") })
	svg, texts := Draw(g).SVG(0, canvas.Light), []string{}
	for d := xml.NewDecoder(strings.NewReader(svg)); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		switch x := token.(type) {
		case xml.StartElement:
			if x.Name.Local == "script" {
				t.Error("a name is an element")
			}
		case xml.CharData:
			texts = append(texts, string(x))
		}
	}
	if !slices.Contains(texts, `<script>"a"&b`) || !strings.Contains(svg, "stroke-dasharray") || !strings.Contains(svg, canvas.Light.Faint) {
		t.Errorf("texts %q", texts)
	}
}
