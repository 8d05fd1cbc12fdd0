package report

import (
	"html"
	"strconv"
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

// Block is a paragraph, a subheading, a list of facts or warnings, a plot, a table, code, or a collapsed group of blocks.
type Block struct {
	Text     string
	Heading  string
	Facts    [][2]string // names and values
	Caption  string      // of the Figure or Table, which it gives a number
	Warnings []string
	Figure   *canvas.Figure
	Table    *Table
	Code     string
	Summary  string // the label of Details
	Details  []Block
}

// Table is a table whose first column has names, and the others numbers or prose.
type Table struct {
	Header []string
	Rows   [][]string
	Prose  bool // cells are aligned left, and wrap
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
h3{font-size:16px;margin:28px 0 6px}
p{margin:10px 0;overflow-wrap:anywhere}
dl{display:grid;grid-template-columns:max-content 1fr;gap:4px 24px;margin:14px 0}
dt{color:var(--muted)}
dd{margin:0;overflow-wrap:anywhere}
figure{margin:20px 0}
caption,figcaption{font-size:14px;text-align:left;margin:6px 0;overflow-wrap:anywhere}
.picture{overflow-x:auto}
svg{display:block;max-width:max(100%,560px);height:auto}
ul.warn{margin:10px 0;padding:0;list-style:none}
ul.warn li{margin:8px 0;padding:10px 14px;border-left:4px solid var(--warn);background:var(--faint);border-radius:0 6px 6px 0;overflow-wrap:anywhere}
.table{overflow-x:auto;margin:16px 0}
table{width:100%;border-collapse:collapse;font-size:14px;font-variant-numeric:tabular-nums;border-bottom:1px solid var(--muted)}
th,td{padding:4px 0 4px 14px;text-align:right;vertical-align:top;white-space:nowrap}
th{font-weight:600;border-top:1px solid var(--muted);border-bottom:1px solid var(--muted)}
th:first-child,td:first-child{padding-left:0;min-width:7em}
td:first-child,th:first-child,.prose th,.prose td{text-align:left;white-space:normal;overflow-wrap:break-word}
pre{white-space:pre-wrap;overflow-wrap:anywhere;background:var(--faint);padding:12px 14px;border-radius:6px;font:13px/1.5 ui-monospace,SFMono-Regular,Menlo,Consolas,monospace}
summary{cursor:pointer;color:var(--muted);margin:14px 0}
summary:focus-visible{outline:2px solid var(--series-0)}
@page{margin:18mm}
@media print{body{font-size:14px}table,caption,figcaption{font-size:12px}main{padding:0;max-width:none}h2,h2+p,h3,caption{break-after:avoid}figure,tr,li,.short{break-inside:avoid}.table,.picture{overflow:visible}summary{display:none}}
`

// HTML returns the page.
func (d *Document) HTML() string {
	b := &pageWriter{expanded: d.Expanded}
	b.WriteString("<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n")
	b.WriteString(`<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">` + "\n")
	b.WriteString("<title>" + escaped(d.Title) + "</title>\n<style>\n" + style + "</style>\n</head>\n<body>\n<main>\n<h1>" + escaped(d.Title) + "</h1>\n")
	if d.Subtitle != "" {
		b.WriteString(`<p class="below">` + escaped(d.Subtitle) + "</p>\n")
	}
	for _, section := range d.Sections {
		b.WriteString("<section>\n<h2>" + escaped(section.Heading) + "</h2>\n")
		b.blocks(section.Blocks)
		b.WriteString("</section>\n")
	}
	b.WriteString("</main>\n</body>\n</html>\n")
	return b.String()
}

func escaped(text string) string { return html.EscapeString(screen.Printable(text)) }

// pageWriter writes blocks as HTML, and numbers their captions.
type pageWriter struct {
	strings.Builder
	expanded        bool
	figures, tables int // so far
}

func (b *pageWriter) blocks(all []Block) {
	for _, block := range all {
		switch {
		case block.Text != "":
			b.element("p", block.Text)
		case block.Heading != "":
			b.element("h3", block.Heading)
		case len(block.Facts) > 0:
			b.WriteString("<dl>\n")
			for _, fact := range block.Facts {
				b.element("dt", fact[0])
				b.element("dd", fact[1])
			}
			b.WriteString("</dl>\n")
		case len(block.Warnings) > 0:
			b.WriteString("<ul class=\"warn\">\n")
			for _, text := range block.Warnings {
				b.element("li", text)
			}
			b.WriteString("</ul>\n")
		case block.Figure != nil:
			b.WriteString("<figure><div class=\"picture\">\n" + block.Figure.SVG(plotWidth, canvas.Inherited) + "</div>\n")
			b.caption("figcaption", "Figure", &b.figures, block.Caption)
			b.WriteString("</figure>\n")
		case block.Table != nil:
			b.table(block.Table, block.Caption)
		case block.Code != "":
			b.WriteString("<pre>")
			for line := range strings.Lines(block.Code) {
				b.WriteString(escaped(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    ")) + "\n")
			}
			b.WriteString("</pre>\n")
		case len(block.Details) > 0:
			b.WriteString("<details")
			if b.expanded {
				b.WriteString(" open")
			}
			b.WriteString("><summary>" + escaped(block.Summary) + "</summary>\n")
			b.blocks(block.Details)
			b.WriteString("</details>\n")
		}
	}
}

func (b *pageWriter) element(tag, text string) {
	b.WriteString("<" + tag + ">" + escaped(text) + "</" + tag + ">\n")
}

// caption writes a caption, unless it is empty, with the next number of its kind.
func (b *pageWriter) caption(tag, kind string, count *int, text string) {
	if text != "" {
		*count++
		b.WriteString("<" + tag + "><b>" + kind + " " + strconv.Itoa(*count) + ".</b> " + escaped(text) + "</" + tag + ">\n")
	}
}

// unbrokenRows is the most rows of a table that is not split across printed pages.
const unbrokenRows = 20

func (b *pageWriter) table(t *Table, caption string) {
	class := "table"
	if t.Prose {
		class += " prose"
	}
	if len(t.Rows) <= unbrokenRows {
		class += " short"
	}
	b.WriteString("<div class=\"" + class + "\"><table>\n")
	b.caption("caption", "Table", &b.tables, caption)
	b.WriteString("<thead><tr>")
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
