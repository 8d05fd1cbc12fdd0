package modelgraph

import (
	"testing"

	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestRoutes checks that no edge crosses a site or a plate's label, or leaves the page, and that each starts at its site.
func TestRoutes(t *testing.T) {
	multilevel := &model.Structure{
		Plates: []model.PlateInfo{{Name: "participant_effect", Size: 2}, {Name: "a plate with a name too long to fit", Size: 36}, {Name: "row", Size: 180}},
		Sites: []model.StructureSite{
			{Name: "x"}, {Name: "Intercept", Parents: []string{"x"}}, {Name: "sd", Plates: []string{"participant_effect"}},
			{Name: "r", Plates: []string{"a plate with a name too long to fit"}, Parents: []string{"sd"}}, {Name: "sigma"},
			{Name: "y", Plates: []string{"row"}, Parents: []string{"x", "Intercept", "r", "sigma"}},
		},
	}
	for _, g := range []*model.Structure{multilevel, large(0), large(1), large(2), large(12), large(40)} {
		l := layOut(g)
		for _, terminal := range []bool{false, true} {
			p := newPage(l, &canvas.Canvas{Terminal: terminal})
			var texts []rectangle
			for i := range p.sites {
				texts = append(texts, p.siteArea(i))
			}
			for _, x := range p.boxes {
				texts = append(texts, p.labelArea(x))
			}
			lines := p.routes()
			for _, parents := range p.parent {
				for _, from := range parents {
					line, start := lines[0], p.siteArea(from)
					lines = lines[1:]
					if at := line[0]; at.Y != start.bottom || at.X < start.left+15 || at.X > start.right-15 {
						t.Errorf("%d sites: the edge from %v starts at %v", len(g.Sites), start, at)
					}
					if r, ok := firstCrossed(line, texts, p.canvas.Width); ok {
						t.Errorf("%d sites, terminal %v: the edge from %s crosses %v", len(g.Sites), terminal, g.Sites[from].Name, r)
					}
				}
			}
		}
	}
}

// firstCrossed returns a rectangle that overlaps the bounding box of a segment of the line, or the page if it leaves that.
func firstCrossed(line []canvas.Point, all []rectangle, width float64) (rectangle, bool) {
	const rounding = 1e-6
	for i, b := range line[1:] {
		a := line[i]
		if b.X < -rounding || b.X > width+rounding {
			return rectangle{right: width}, true
		}
		for _, r := range all {
			if max(a.X, b.X) > r.left && min(a.X, b.X) < r.right && max(a.Y, b.Y) > r.top+rounding && min(a.Y, b.Y) < r.bottom-rounding {
				return r, true
			}
		}
	}
	return rectangle{}, false
}
