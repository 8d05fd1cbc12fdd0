package datafile

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/text/phrase"
)

// An .xlsx file (ECMA-376, part 1, section 18) is a zip archive of XML: a workbook names its sheets, whose cells hold numbers, texts,
// or the places of texts that all sheets share.

// excel is what is read of a workbook before its sheets.
type excel struct {
	path   string
	files  map[string]*zip.File
	shared []string
	styles []shown // what each cell style makes of a number
	epoch  time.Time
}

// excelRow is a row of a sheet with its line, from 1.
type excelRow struct {
	line  int
	cells []string
	codes []int // cells of text that is a number written otherwise than numbers are: 1.10
}

func (o Options) parseExcel(file string, data []byte) (Columns, error) {
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("%s: not an .xlsx file: %w", file, err)
	}
	x := &excel{path: file, files: map[string]*zip.File{}, epoch: time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)}
	for _, f := range z.File {
		x.files[f.Name] = f
	}
	names, places, err := x.workbook()
	if err != nil {
		return nil, err
	}
	if o.Sheet != "" && !slices.Contains(names, o.Sheet) {
		return nil, fmt.Errorf("%s: has no sheet %s (sheets: %s)", file, quote(o.Sheet), phrase.Some(names, 12))
	}
	rows, about, err := x.table(o.Sheet, names, places)
	if err != nil {
		return nil, err
	}
	cols, err := excelTable(file, rows)
	for i := range cols {
		cols[i].About = cmp.Or(cols[i].About, about)
	}
	return cols, err
}

// table returns the rows of the sheet that was asked for, or of the one with a table, and what who gave the data should know of others.
func (x *excel) table(wanted string, names, places []string) (rows []excelRow, about string, err error) {
	found := ""
	for i, place := range places {
		if wanted != "" && names[i] != wanted {
			continue
		}
		sheet, err := x.sheet(place)
		if err != nil {
			return nil, "", err
		}
		switch {
		case len(sheet) == 0:
		case found == "":
			rows, found = sheet, names[i]
		case hasTable(sheet) != hasTable(rows): // one of them has remarks alone
			other := names[i]
			if hasTable(sheet) {
				rows, found, other = sheet, other, found
			}
			about = fmt.Sprintf("the sheet %s has no table and is left out", quote(other))
		default:
			return nil, "", fmt.Errorf("%s: the sheets %s and %s have data: a data file is one table: --sheet NAME says which it is", x.path, quote(found), quote(names[i]))
		}
	}
	return rows, about, nil
}

// hasTable reports whether a row of a sheet has several cells.
func hasTable(rows []excelRow) bool {
	return slices.ContainsFunc(rows, func(r excelRow) bool { return filled(r.cells) > 1 })
}

// excelTable makes columns of the rows of a sheet.
func excelTable(file string, rows []excelRow) (Columns, error) {
	if rows = rows[excelHeader(rows):]; len(rows) < 2 {
		return excelRows(file, rows)
	}
	last := rows[len(rows)-1]
	return withoutTotal(lastRow{rows[0].cells, last.cells, last.line}, func(all bool) (Columns, error) {
		if !all {
			return excelRows(file, rows[:len(rows)-1])
		}
		return excelRows(file, rows)
	})
}

// excelRows makes columns of a row of names and those below it. Between rows of several cells an empty one is space.
func excelRows(file string, rows []excelRow) (Columns, error) {
	width := 0
	for _, r := range rows {
		width = max(width, len(r.cells)) // what has no name is left out
	}
	for i := range rows {
		if short := width - len(rows[i].cells); short > 0 {
			rows[i].cells = append(rows[i].cells, make([]string, short)...)
		}
	}
	var named []int
	for _, r := range rows {
		named = append(named, r.codes...)
	}
	t := &textTable{path: file, named: named, workbook: true, open: func() (nextRow, pieces) {
		i, after := 0, 0
		return inOnePiece(func() ([]string, int, error) {
			if i == len(rows) {
				return nil, 0, io.EOF
			}
			if r := rows[i]; after == 0 || r.line <= after || filled(rows[0].cells) > 1 {
				i, after = i+1, r.line+1
				return r.cells, r.line, nil
			}
			gap := after // rows without cells: one stands for all
			after = rows[i].line
			return make([]string, width), gap, nil
		})
	}}
	return t.read(false)
}

// excelHeader returns the row that names the columns.
func excelHeader(rows []excelRow) int {
	var head [][]string
	var at []int
	for i, r := range rows[:min(len(rows), mostAbove)] {
		if i > 0 && r.line > rows[i-1].line+1 {
			head, at = append(head, nil), append(at, i)
		}
		head, at = append(head, r.cells), append(at, i)
	}
	if len(head) == 0 {
		return 0
	}
	return at[headerRow(head)]
}

// tokens calls start for each element of an XML file, and text for the characters in it. A file that isn't there has none.
func (x *excel) tokens(name string, start func(e xml.StartElement), text func(s string), end func(name string)) error {
	f := x.files[name]
	if f == nil {
		return nil
	}
	content, err := unzip(x.path, f)
	if err != nil {
		return err
	}
	d := xml.NewDecoder(bytes.NewReader(content))
	for {
		token, err := d.RawToken()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: damaged .xlsx file: %s: %w", x.path, name, err)
		}
		switch token := token.(type) {
		case xml.StartElement:
			start(token)
		case xml.CharData:
			if text != nil {
				text(string(token))
			}
		case xml.EndElement:
			if end != nil {
				end(token.Name.Local)
			}
		}
	}
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// workbook returns the names of the sheets that are shown, and their files.
func (x *excel) workbook() (names, places []string, err error) {
	if x.files["xl/workbook.xml"] == nil {
		return nil, nil, fmt.Errorf("%s: not an .xlsx file: it has no workbook", x.path)
	}
	var ids []string
	err = x.tokens("xl/workbook.xml", func(e xml.StartElement) {
		switch e.Name.Local {
		case "workbookPr":
			if v := attribute(e, "date1904"); v == "1" || v == "true" {
				x.epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
			}
		case "sheet":
			if state := attribute(e, "state"); state == "" || state == "visible" {
				names, ids = append(names, attribute(e, "name")), append(ids, attribute(e, "id"))
			}
		}
	}, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	places = make([]string, len(ids))
	err = x.tokens("xl/_rels/workbook.xml.rels", func(e xml.StartElement) {
		if i := slices.Index(ids, attribute(e, "Id")); i >= 0 && e.Name.Local == "Relationship" {
			if places[i] = attribute(e, "Target"); strings.HasPrefix(places[i], "/") {
				places[i] = places[i][1:]
			} else {
				places[i] = path.Join("xl", places[i])
			}
		}
	}, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	if err := x.readStyles(); err != nil {
		return nil, nil, err
	}
	return names, places, x.sharedTexts()
}

// readStyles finds out what the cell styles make of numbers.
func (x *excel) readStyles() error {
	formats := map[string]shown{}
	inCells := false
	return x.tokens("xl/styles.xml", func(e xml.StartElement) {
		switch e.Name.Local {
		case "numFmt":
			formats[attribute(e, "numFmtId")] = formatOf(attribute(e, "formatCode"))
		case "cellXfs":
			inCells = true
		case "xf":
			if inCells {
				id := attribute(e, "numFmtId")
				format, known := formats[id]
				if n, err := strconv.Atoi(id); err == nil && !known {
					format = builtInFormat(n)
				}
				x.styles = append(x.styles, format)
			}
		}
	}, nil, func(name string) { inCells = inCells && name != "cellXfs" })
}

func (x *excel) sharedTexts() error {
	var b strings.Builder
	in, phonetic := false, false // the text of an item, and how it is spoken
	return x.tokens("xl/sharedStrings.xml", func(e xml.StartElement) {
		in, phonetic = e.Name.Local == "t", phonetic || e.Name.Local == "rPh"
	}, func(s string) {
		if in && !phonetic {
			b.WriteString(s)
		}
	}, func(name string) {
		switch name {
		case "t":
			in = false
		case "rPh":
			phonetic = false
		case "si":
			x.shared = append(x.shared, b.String())
			b.Reset()
		}
	})
}

// sheet returns the rows that have cells with values.
func (x *excel) sheet(place string) ([]excelRow, error) {
	var rows []excelRow
	var problem error
	var value strings.Builder
	var kind, style string
	in, column, cells, most := false, 0, 0, 1<<20
	start := func(e xml.StartElement) {
		switch e.Name.Local {
		case "row":
			line := 1
			if len(rows) > 0 {
				line = rows[len(rows)-1].line + 1
			}
			if n, err := strconv.Atoi(attribute(e, "r")); err == nil {
				line = n
			}
			rows, column = append(rows, excelRow{line: line}), 0
		case "c":
			kind, style = attribute(e, "t"), attribute(e, "s")
			if place := attribute(e, "r"); place != "" {
				column = columnOf(place)
			}
			value.Reset()
		case "v", "t":
			in = true
		}
	}
	end := func(name string) {
		switch name {
		case "v", "t":
			in = false
		case "c":
			text := strings.TrimSpace(x.text(kind, style, value.String()))
			if text != "" && len(rows) > 0 && problem == nil {
				r := &rows[len(rows)-1]
				cells += max(0, column+1-len(r.cells))
				if cells > most { // a cell far to the right takes little in the file
					if problem = fits(x.path, 16*int64(cells)); problem != nil {
						return
					}
					most = 2 * cells
				}
				if more := column + 1 - len(r.cells); more > 0 {
					r.cells = append(r.cells, make([]string, more)...)
				}
				if r.cells[column] = text; isTextCell(kind) && isOwn(text) {
					r.codes = append(r.codes, column)
				}
			}
			column++
		}
	}
	err := x.tokens(place, start, func(s string) {
		if in {
			value.WriteString(s)
		}
	}, end)
	rows = slices.DeleteFunc(rows, func(r excelRow) bool { return len(r.cells) == 0 })
	return rows, errors.Join(problem, err)
}

// isOwn reports whether a text is a number written otherwise than numbers are: 1.10, or 1.250, which may be 1250.
func isOwn(text string) bool {
	x, err := parseFloat(text)
	a, ok := amountIn(text)
	if err != nil || !ok || isCode(text) {
		return false
	}
	_, either, _ := a.decimalMark()
	return either || strconv.FormatFloat(x, 'f', -1, 64) != text
}

// isTextCell reports whether a cell of that type has text.
func isTextCell(kind string) bool { return kind == "s" || kind == "str" || kind == "inlineStr" }

// mostColumns is what a sheet can have.
const mostColumns = 16384

// columnOf returns the column of a cell from 0: that of AB7 is 27.
func columnOf(place string) int {
	n := 0
	for _, c := range place {
		if c < 'A' || c > 'Z' || n > mostColumns {
			break
		}
		n = 26*n + int(c-'A') + 1
	}
	return min(max(n, 1), mostColumns) - 1
}

// text returns the value of a cell as a CSV file has it.
func (x *excel) text(kind, style, value string) string {
	switch kind {
	case "s":
		if i, err := strconv.Atoi(value); err == nil && i >= 0 && i < len(x.shared) {
			return x.shared[i]
		}
		return ""
	case "b":
		return strconv.FormatBool(value == "1")
	case "", "n":
		i, err := strconv.Atoi(style)
		days, number := strconv.ParseFloat(value, 64)
		if err == nil && i >= 0 && i < len(x.styles) && x.styles[i] != asNumber && number == nil && days >= 0 && days < 1e7 {
			return timeText(x.epoch, days, x.styles[i])
		}
	}
	return value
}
