package report

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// TestHTML checks that all content is escaped, and that collapsed blocks are present.
func TestHTML(t *testing.T) {
	const evil = `<img src=x onerror="alert(1)">&`
	drawn := canvas.Figure{Title: evil, Draw: func(c *canvas.Canvas) { c.Text(0, 20, evil, canvas.Font{Tooltip: evil + "…"}) }}
	d := Document{Title: evil, Subtitle: evil, Sections: []Section{{Heading: evil, Blocks: []Block{
		{Text: evil}, {Warnings: []string{evil}}, {Figure: &drawn}, {Code: evil + "\nb"}, {},
		{Heading: evil}, {Facts: [][2]string{{evil, evil}}}, {Figure: &drawn, Caption: evil}, {Table: &Table{}, Caption: evil},
		{Summary: evil, Details: []Block{{Table: &Table{Header: []string{evil}, Rows: [][]string{{evil}}}}}},
	}}}}
	page := d.HTML()
	if strings.Contains(page, "<img") || strings.Count(page, "&lt;img") < 21 {
		t.Errorf("%d texts are text in %s", strings.Count(page, "&lt;img"), page)
	}
	for _, tag := range []string{"section", "details", "table", "ul", "pre", "svg", "div", "p", "dl", "figure", "caption"} {
		if open, closed := strings.Count(page, "<"+tag+">")+strings.Count(page, "<"+tag+" "), strings.Count(page, "</"+tag+">"); open == 0 || open != closed {
			t.Errorf("%s is opened %d times and closed %d", tag, open, closed)
		}
	}
	if !strings.Contains(page, "<b>Figure 1.</b>") || !strings.Contains(page, "<b>Table 1.</b>") || strings.Contains(page, " 2.</b>") {
		t.Error("figures and tables are not numbered separately, or those without captions count")
	}
	if strings.Contains(page, "<details open") {
		t.Error("what is folded is open")
	}
	if d.Expanded = true; !strings.Contains(d.HTML(), "<details open") {
		t.Error("on paper nobody can open what is folded")
	}
}
