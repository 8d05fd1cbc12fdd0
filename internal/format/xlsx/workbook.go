// Package xlsx writes Excel workbooks in the SpreadsheetML format of Office Open XML (ECMA-376): a zip archive with one
// XML part per worksheet. Rows are streamed, so a sheet need not be in memory.
package xlsx

import (
	"archive/zip"
	"bufio"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// Sheet is a worksheet.
type Sheet struct {
	Name   string
	Header []string                // a frozen first row; nil for none
	Names  bool                    // the first column holds names, and is widened to fit them
	Rows   iter.Seq2[[]any, error] // strings, numbers, booleans or nil; a row's slice may be reused
}

// Table returns an iterator over rows in memory.
func Table(rows [][]any) iter.Seq2[[]any, error] {
	return func(yield func([]any, error) bool) {
		for _, row := range rows {
			if !yield(row, nil) {
				return
			}
		}
	}
}

const (
	maxRows      = 1 << 20 // the limit of a worksheet
	maxColumns   = 1 << 14
	maxNameWidth = 60 // in characters; a longer name is clipped on screen, not in its cell
)

// The parts of a workbook other than its sheets (ECMA-376, part 1, section 18, and part 2 for the package). Style 1 is
// for strings: with number format 49 they stay text when edited, even if they look like formulas. Style 2 is for the
// header.
const (
	main         = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
	relationship = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	packaged     = "http://schemas.openxmlformats.org/package/2006/"
	contentType  = "application/vnd.openxmlformats-officedocument.spreadsheetml."

	styles = `<styleSheet ` + main + `>` +
		`<fonts count="2"><font><sz val="11"/><name val="Calibri"/></font><font><b/><sz val="11"/><name val="Calibri"/></font></fonts>` +
		`<fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>` +
		`<borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>` +
		`<cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>` +
		`<cellXfs count="3"><xf numFmtId="0" fontId="0" fillId="0" borderId="0" xfId="0"/>` +
		`<xf numFmtId="49" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/>` +
		`<xf numFmtId="49" fontId="1" fillId="0" borderId="0" xfId="0" applyNumberFormat="1" applyFont="1"/></cellXfs>` +
		`<cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>`
	textStyle, headerStyle = 1, 2
)

// Write writes an .xlsx file.
func Write(w io.Writer, sheets []Sheet) error {
	var types, names, places strings.Builder
	for i, s := range sheets {
		fmt.Fprintf(&types, `<Override PartName="/xl/worksheets/sheet%d.xml" ContentType="%sworksheet+xml"/>`, i+1,
			contentType)
		fmt.Fprintf(&names, `<sheet name="%s" sheetId="%d" r:id="rId%[2]d"/>`, s.Name, i+1)
		fmt.Fprintf(&places, `<Relationship Id="rId%d" Type="%s/worksheet" Target="worksheets/sheet%[1]d.xml"/>`, i+1,
			relationship)
	}
	fmt.Fprintf(&places, `<Relationship Id="rId%d" Type="%s/styles" Target="styles.xml"/>`, len(sheets)+1, relationship)
	z := zip.NewWriter(w)
	for _, part := range [][2]string{
		{"[Content_Types].xml",
			`<Types xmlns="` + packaged + `content-types"><Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` +
				`<Default Extension="xml" ContentType="application/xml"/><Override PartName="/xl/workbook.xml" ContentType="` + contentType + `sheet.main+xml"/>` +
				`<Override PartName="/xl/styles.xml" ContentType="` + contentType + `styles+xml"/>` + types.String() + `</Types>`},
		{"_rels/.rels", `<Relationships xmlns="` + packaged + `relationships"><Relationship Id="rId1" Type="` + relationship + `/officeDocument" Target="xl/workbook.xml"/></Relationships>`},
		{"xl/workbook.xml", `<workbook ` + main + ` xmlns:r="` + relationship + `"><bookViews><workbookView/></bookViews><sheets>` + names.String() + `</sheets></workbook>`},
		{"xl/_rels/workbook.xml.rels",
			`<Relationships xmlns="` + packaged + `relationships">` + places.String() + `</Relationships>`},
		{"xl/styles.xml", styles},
	} {
		if err := entry(z, part[0], func(b *bufio.Writer) error { b.WriteString(part[1]); return nil }); err != nil {
			return err
		}
	}
	for i, s := range sheets {
		if err := entry(z, fmt.Sprintf("xl/worksheets/sheet%d.xml", i+1), s.write); err != nil {
			return err
		}
	}
	if err := z.Close(); err != nil {
		return fmt.Errorf("workbook: %w", err)
	}
	return nil
}

// entry writes an XML part of the archive.
func entry(z *zip.Writer, name string, write func(b *bufio.Writer) error) error {
	w, err := z.Create(name)
	if err == nil {
		b := bufio.NewWriter(w)
		b.WriteString(`<?xml version="1.0" encoding="UTF-8" standalone="yes"?>` + "\n")
		err = errors.Join(write(b), b.Flush()) // Flush returns the first write error
	}
	if err != nil {
		return fmt.Errorf("workbook: %w", err)
	}
	return nil
}

// write writes the sheet.
func (s *Sheet) write(b *bufio.Writer) error {
	b.WriteString(`<worksheet ` + main + `>`)
	if s.Header != nil {
		b.WriteString(`<sheetViews><sheetView workbookViewId="0"><pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/></sheetView></sheetViews>`)
	}
	if s.Names {
		widest := 0
		for row, err := range s.Rows {
			if err != nil {
				return err
			}
			widest = max(widest, screen.Width(row[0].(string)))
		}
		fmt.Fprintf(b, `<cols><col min="1" max="1" width="%d" customWidth="1"/></cols>`, min(widest+2, maxNameWidth))
	}
	b.WriteString(`<sheetData>`)
	n := 0
	if s.Header != nil {
		cells := make([]any, len(s.Header))
		for i, name := range s.Header {
			cells[i] = name
		}
		if err := s.row(b, 1, cells, headerStyle); err != nil {
			return err
		}
		n++
	}
	for row, err := range s.Rows {
		if n++; err == nil && n > maxRows {
			err = fmt.Errorf("a sheet of a workbook has at most %d rows, and these are more: write a .csv or .parquet file", maxRows)
		}
		if err == nil {
			err = s.row(b, n, row, textStyle)
		}
		if err != nil {
			return err
		}
	}
	b.WriteString(`</sheetData></worksheet>`)
	return nil
}

// row writes a row, its texts in a style.
func (s *Sheet) row(b *bufio.Writer, n int, cells []any, style int) error {
	if len(cells) > maxColumns {
		return fmt.Errorf("a sheet of a workbook has at most %d columns, and these are %d: choose fewer, or write a .csv or .parquet file", maxColumns, len(cells))
	}
	number := strconv.Itoa(n)
	b.WriteString(`<row r="` + number + `">`)
	for k, cell := range cells {
		place := letters(k) + number
		if x, ok := cell.(float64); ok && math.IsNaN(x) {
			continue // Excel has no NaN or infinity
		} else if ok && math.IsInf(x, 0) {
			cell = strings.TrimPrefix(fmt.Sprint(x), "+")
		}
		switch x := cell.(type) {
		case string:
			fmt.Fprintf(b, `<c r="%s" s="%d" t="inlineStr"><is><t xml:space="preserve">`, place, style)
			_ = xml.EscapeText(b, []byte(x)) // Flush reports errors
			b.WriteString(`</t></is></c>`)
		case float64:
			b.WriteString(`<c r="` + place + `"><v>` + strconv.FormatFloat(x, 'g', -1, 64) + `</v></c>`)
		case bool:
			b.WriteString(`<c r="` + place + `" t="b"><v>` + map[bool]string{true: "1", false: "0"}[x] + `</v></c>`)
		}
	}
	b.WriteString(`</row>`)
	return nil
}

// letters returns a column's name: A to Z, AA, ….
func letters(k int) string {
	out := ""
	for k++; k > 0; k = (k - 1) / 26 {
		out = string(rune('A'+(k-1)%26)) + out
	}
	return out
}
