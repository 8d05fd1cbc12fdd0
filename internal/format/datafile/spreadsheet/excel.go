package spreadsheet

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

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/numeral"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// An .xlsx file (SpreadsheetML: ECMA-376, part 1, section 18) is a zip archive of XML parts. The workbook lists its
// worksheets, whose cells hold numbers, inline strings or indices into the shared string table.

// excel holds the workbook-level parts, which are read before the worksheets.
type excel struct {
	path     string
	files    map[string]*zip.File
	shared   []string
	styles   []formatKind // by cell style index
	decimals []int        // by cell style index: see fixedDecimals
	epoch    time.Time
}

// SheetRow is a worksheet row with its row number, from 1.
type SheetRow struct {
	Line   int
	Cells  []string
	Codes  []int // columns whose text cells hold a number in a non-canonical form: 1.10
	padded []paddedCell
}

// paddedCell is a numeric cell whose number format displays trailing zeros, such as 1.1 in the format 0.00.
type paddedCell struct {
	column int
	text   string
}

// displayed returns the row's cells with each number in its shortest form, or padded as its format displays it.
func (r SheetRow) displayed() []string {
	cells := slices.Clone(r.Cells)
	for i, cell := range cells {
		if x, err := column.ParseFloat(cell); err == nil { // Excel stores 1.1 as 1.1000000000000001
			cells[i] = strconv.FormatFloat(x, 'f', -1, 64)
		}
	}
	for _, p := range r.padded {
		cells[p.column] = p.text
	}
	return cells
}

// ParseExcel reads the table of an .xlsx file: in the named sheet, or in the only one that has a table if sheet is "".
func ParseExcel(file string, data []byte, sheet string) (column.Columns, error) {
	z, err := limit.OpenZip(file, data)
	if errors.As(err, new(limit.Overrun)) {
		return nil, err
	}
	if err != nil {
		return nil, column.NotA(file, "an .xlsx file", data)
	}
	x := &excel{path: file, files: map[string]*zip.File{}, epoch: time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)}
	for _, f := range z.File {
		x.files[f.Name] = f
	}
	names, places, err := x.workbook()
	if err != nil {
		return nil, err
	}
	return sheetTable(file, sheet, names, func(i int) ([]SheetRow, error) { return x.sheet(places[i]) })
}

// sheetTable returns the table of a workbook, given the names of its sheets and a function that reads one.
func sheetTable(file, sheet string, names []string, read func(i int) ([]SheetRow, error)) (column.Columns, error) {
	if sheet != "" && !slices.Contains(names, sheet) {
		return nil, fmt.Errorf("%s: has no sheet %s (sheets: %s)", file, column.Quote(sheet), phrase.Some(names, 12))
	}
	rows, about, err := chooseSheet(file, sheet, names, read)
	if err != nil {
		return nil, err
	}
	cols, err := SheetColumns(file, rows)
	for i := range cols {
		cols[i].About = cmp.Or(cols[i].About, about)
	}
	return cols, err
}

// chooseSheet returns the rows of the wanted sheet, or of the only one with a table, and a note about ignored sheets.
func chooseSheet(file, wanted string, names []string, read func(i int) ([]SheetRow, error)) (rows []SheetRow, about string, err error) {
	found := ""
	for i := range names {
		if wanted != "" && names[i] != wanted {
			continue
		}
		sheet, err := read(i)
		if err != nil {
			return nil, "", err
		}
		switch {
		case len(sheet) == 0:
		case found == "":
			rows, found = sheet, names[i]
		case hasTable(sheet) != hasTable(rows): // one of them has only remarks
			other := names[i]
			if hasTable(sheet) {
				rows, found, other = sheet, other, found
			}
			about = fmt.Sprintf("the sheet %s has no table and is left out", column.Quote(other))
		default:
			return nil, "", message.Errorf("%s: the sheets %s and %s have data: a data file is one table: --sheet NAME says which it is", file, column.Quote(found), column.Quote(names[i]))
		}
	}
	return rows, about, nil
}

// hasTable reports whether some row of a sheet has several cells.
func hasTable(rows []SheetRow) bool {
	return slices.ContainsFunc(rows, func(r SheetRow) bool { return delimited.Filled(r.Cells) > 1 })
}

// SheetColumns converts the rows of a sheet to columns.
func SheetColumns(file string, rows []SheetRow) (column.Columns, error) {
	if rows = rows[excelHeader(rows):]; len(rows) < 2 {
		return excelRows(file, rows)
	}
	last := rows[len(rows)-1]
	return delimited.WithoutTotal(delimited.LastRow{Names: rows[0].Cells, Cells: last.Cells, Line: last.Line}, func(all bool) (column.Columns, error) {
		if !all {
			return excelRows(file, rows[:len(rows)-1])
		}
		return excelRows(file, rows)
	})
}

// excelRows converts a header row and the rows below it to columns.
func excelRows(file string, rows []SheetRow) (column.Columns, error) {
	width := 0
	for _, r := range rows {
		width = max(width, len(r.Cells)) // unnamed columns are dropped later
	}
	t := &delimited.TextTable{Path: file, Workbook: true}
	for i, r := range rows {
		rows[i].Cells = append(r.Cells, make([]string, width-len(r.Cells))...)
		t.KeepText = append(t.KeepText, r.Codes...)
	}
	t.Open = excelSource(rows, func(r SheetRow) []string { return r.Cells })
	if slices.ContainsFunc(rows, func(r SheetRow) bool { return r.padded != nil }) {
		t.Displayed = excelSource(rows, SheetRow.displayed)
	}
	return t.Read(false)
}

// excelSource returns a function that opens rows for reading. Empty rows are skipped, unless there is only one column.
func excelSource(rows []SheetRow, cellsOf func(SheetRow) []string) func() (delimited.NextRow, delimited.ChunkSource) {
	return func() (delimited.NextRow, delimited.ChunkSource) {
		i, after := 0, 0
		return delimited.SingleChunk(func() ([]string, int, error) {
			if i == len(rows) {
				return nil, 0, io.EOF
			}
			if r := rows[i]; after == 0 || r.Line <= after || delimited.Filled(rows[0].Cells) > 1 {
				i, after = i+1, r.Line+1
				return cellsOf(r), r.Line, nil
			}
			gap := after // one empty row stands for a run of them
			after = rows[i].Line
			return make([]string, len(rows[0].Cells)), gap, nil
		})
	}
}

// excelHeader returns the index of the header row.
func excelHeader(rows []SheetRow) int {
	var head [][]string
	var at []int
	for i, r := range rows[:min(len(rows), delimited.HeaderSearchRows)] {
		if i > 0 && r.Line > rows[i-1].Line+1 {
			head, at = append(head, nil), append(at, i)
		}
		head, at = append(head, r.Cells), append(at, i)
	}
	if len(head) == 0 {
		return 0
	}
	return at[delimited.HeaderRow(head)]
}

// tokens streams an XML part of the archive to the callbacks. A missing part has no tokens.
func (x *excel) tokens(name string, start func(e xml.StartElement), text func(s string), end func(name string)) error {
	f := x.files[name]
	if f == nil {
		return nil
	}
	content, err := limit.Unzip(x.path, f, limit.XML)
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

// workbook returns the names of the visible sheets and the paths of their parts.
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
	return names, places, x.readSharedStrings()
}

// readStyles reads the number format of each cell style.
func (x *excel) readStyles() error {
	formats := map[string]formatKind{}
	codes := map[string]string{"2": "0.00", "4": "#,##0.00"} // the built-in formats with fixed decimals
	inCells := false
	return x.tokens("xl/styles.xml", func(e xml.StartElement) {
		switch e.Name.Local {
		case "numFmt":
			id, code := attribute(e, "numFmtId"), attribute(e, "formatCode")
			formats[id], codes[id] = formatOf(code), code
		case "cellXfs":
			inCells = true
		case "xf":
			if inCells {
				id := attribute(e, "numFmtId")
				format, known := formats[id]
				if n, err := strconv.Atoi(id); err == nil && !known {
					format = builtInFormat(n)
				}
				x.styles, x.decimals = append(x.styles, format), append(x.decimals, fixedDecimals(codes[id]))
			}
		}
	}, nil, func(name string) { inCells = inCells && name != "cellXfs" })
}

func (x *excel) readSharedStrings() error {
	var b strings.Builder
	in, phonetic := false, false // in a text run; in a phonetic run, which is skipped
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

// sheet returns the non-empty rows of a worksheet.
func (x *excel) sheet(place string) ([]SheetRow, error) {
	var rows []SheetRow
	var problem error
	var value strings.Builder
	var kind, style string
	in, column, cells, most := false, 0, 0, 1<<20
	start := func(e xml.StartElement) {
		switch e.Name.Local {
		case "row":
			line := 1
			if len(rows) > 0 {
				line = rows[len(rows)-1].Line + 1
			}
			if n, err := strconv.Atoi(attribute(e, "r")); err == nil {
				line = n
			}
			rows, column = append(rows, SheetRow{Line: line}), 0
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
				cells += max(0, column+1-len(r.Cells))
				if cells > most { // a cell far to the right is cheap in the file, not in memory
					if problem = limit.CheckSize(x.path, 16*int64(cells)); problem != nil {
						return
					}
					most = 2 * cells
				}
				if more := column + 1 - len(r.Cells); more > 0 {
					r.Cells = append(r.Cells, make([]string, more)...)
				}
				if r.Cells[column] = text; isTextCell(kind) && IsNonCanonical(text) {
					r.Codes = append(r.Codes, column)
				} else if shown := x.padded(kind, style, text); shown != "" {
					r.padded = append(r.padded, paddedCell{column, shown})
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
	rows = slices.DeleteFunc(rows, func(r SheetRow) bool { return len(r.Cells) == 0 })
	return rows, errors.Join(problem, err)
}

// IsNonCanonical reports whether text is a number in another than its shortest form, such as 1.10, or an ambiguous one,
// such as 1.250.
func IsNonCanonical(text string) bool {
	x, err := column.ParseFloat(text)
	a, ok := column.ParseAmount(text)
	if err != nil || !ok || numeral.IsCode(text) {
		return false
	}
	_, either, _ := a.DecimalMark()
	return either || strconv.FormatFloat(x, 'f', -1, 64) != text
}

// isTextCell reports whether a cell of the given type holds a string.
func isTextCell(kind string) bool { return kind == "s" || kind == "str" || kind == "inlineStr" }

// maxColumns is the width limit of a worksheet.
const maxColumns = 16384

// columnOf returns the zero-based column of an A1-style reference: 27 for AB7.
func columnOf(place string) int {
	n := 0
	for _, c := range place {
		if c < 'A' || c > 'Z' || n > maxColumns {
			break
		}
		n = 26*n + int(c-'A') + 1
	}
	return min(max(n, 1), maxColumns) - 1
}

// text returns the value of a cell as a CSV file would have it.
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
		if err == nil && i >= 0 && i < len(x.styles) && x.styles[i] != asNumber && number == nil && days >= 0 &&
			days < 1e7 {
			return timeText(x.epoch, days, x.styles[i])
		}
	}
	return value
}
