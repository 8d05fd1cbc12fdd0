package report

import (
	"html"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Document is a report. All its strings are plain text, which HTML escapes.
type Document struct {
	Title    string
	Subtitle string
	Sections []Section
	Expanded bool // collapsed blocks are open, for printing
}

// Section is a heading with its content.
type Section struct {
	Heading string
	Blocks  []Block
}

// Block is a paragraph, a list of warnings, a plot, a table, code, or a collapsed group of blocks.
type Block struct {
	Text     string
	Warnings []string
	Figure   *canvas.Figure
	Table    *Table
	Code     string
	Summary  string // the label of Details
	Details  []Block
}

// Table is a table whose first column has names, and the others numbers.
type Table struct {
	Header []string
	Rows   [][]string
}

// plotWidth is the width of the text column, in CSS pixels.
const plotWidth = 720

var style = `:root{color-scheme:light dark;` + canvas.Light.Variables() + `;--good:#1a7f4b}
@media screen and (prefers-color-scheme:dark){:root{` + canvas.Dark.Variables() + `;--good:#4cc38a}}
*{box-sizing:border-box}
body{margin:0;background:var(--paper);color:var(--text);font:16px/1.55 system-ui,-apple-system,"Segoe UI",Roboto,Helvetica,Arial,sans-serif}
main{max-width:768px;margin:0 auto;padding:40px 24px 80px}
h1{font-size:30px;line-height:1.2;margin:0 0 4px;overflow-wrap:anywhere}
.below{color:var(--muted);margin:0 0 8px}
h2{font-size:20px;margin:44px 0 10px;padding-top:14px;border-top:1px solid var(--faint)}
p{margin:10px 0;overflow-wrap:anywhere}
.picture{overflow-x:auto;margin:16px 0}
svg{display:block;max-width:max(100%,560px);height:auto}
ul.warn{margin:10px 0;padding:0;list-style:none}
ul.warn li{margin:8px 0;padding:10px 14px;border-left:4px solid var(--warn);background:var(--faint);border-radius:0 6px 6px 0;overflow-wrap:anywhere}
.table{overflow-x:auto;margin:14px 0}
table{border-collapse:collapse;font-size:14px;font-variant-numeric:tabular-nums}
th,td{padding:5px 14px 5px 0;text-align:right;border-bottom:1px solid var(--faint);white-space:nowrap}
th{color:var(--muted);font-weight:600}
th:first-child,td:first-child{text-align:left}
pre{overflow-x:auto;background:var(--faint);padding:12px 14px;border-radius:6px;font:13px/1.5 ui-monospace,SFMono-Regular,Menlo,Consolas,monospace}
summary{cursor:pointer;color:var(--muted);margin:14px 0}
summary:focus-visible{outline:2px solid var(--series-0)}
@media print{main{padding:0;max-width:none}h2{break-after:avoid}svg,tr,li{break-inside:avoid}summary{display:none}}
`

// HTML returns the page.
func (d *Document) HTML() string {
	var b strings.Builder
	b.WriteString("<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n")
	b.WriteString(`<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">` + "\n")
	b.WriteString("<title>" + escaped(d.Title) + "</title>\n<style>\n" + style + "</style>\n</head>\n<body>\n<main>\n<h1>" + escaped(d.Title) + "</h1>\n")
	if d.Subtitle != "" {
		b.WriteString(`<p class="below">` + escaped(d.Subtitle) + "</p>\n")
	}
	for _, section := range d.Sections {
		b.WriteString("<section>\n<h2>" + escaped(section.Heading) + "</h2>\n")
		d.blocks(&b, section.Blocks)
		b.WriteString("</section>\n")
	}
	b.WriteString("</main>\n</body>\n</html>\n")
	return b.String()
}

func escaped(text string) string { return html.EscapeString(screen.Printable(text)) }

func (d *Document) blocks(b *strings.Builder, all []Block) {
	for _, block := range all {
		switch {
		case block.Text != "":
			b.WriteString("<p>" + escaped(block.Text) + "</p>\n")
		case len(block.Warnings) > 0:
			b.WriteString("<ul class=\"warn\">\n")
			for _, text := range block.Warnings {
				b.WriteString("<li>" + escaped(text) + "</li>\n")
			}
			b.WriteString("</ul>\n")
		case block.Figure != nil:
			b.WriteString("<div class=\"picture\">\n" + block.Figure.SVG(plotWidth, canvas.Inherited) + "</div>\n")
		case block.Table != nil:
			block.Table.html(b)
		case block.Code != "":
			b.WriteString("<pre>")
			for line := range strings.Lines(block.Code) {
				b.WriteString(escaped(strings.TrimSuffix(line, "\n")) + "\n")
			}
			b.WriteString("</pre>\n")
		case len(block.Details) > 0:
			b.WriteString("<details")
			if d.Expanded {
				b.WriteString(" open")
			}
			b.WriteString("><summary>" + escaped(block.Summary) + "</summary>\n")
			d.blocks(b, block.Details)
			b.WriteString("</details>\n")
		}
	}
}

func (t *Table) html(b *strings.Builder) {
	b.WriteString("<div class=\"table\"><table>\n<thead><tr>")
	for _, cell := range t.Header {
		b.WriteString("<th scope=\"col\">" + escaped(cell) + "</th>")
	}
	b.WriteString("</tr></thead>\n<tbody>\n")
	for _, row := range t.Rows {
		b.WriteString("<tr>")
		for _, cell := range row {
			b.WriteString("<td>" + escaped(cell) + "</td>")
		}
		b.WriteString("</tr>\n")
	}
	b.WriteString("</tbody>\n</table></div>\n")
}
