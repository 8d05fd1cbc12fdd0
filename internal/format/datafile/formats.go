package datafile

// This file chooses the reader of a file, by its name or its first bytes.

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
	"github.com/drey-sampler/drey/internal/format/datafile/jsondata"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/format/datafile/spreadsheet"
	"github.com/drey-sampler/drey/internal/format/datafile/statistical"
	"github.com/drey-sampler/drey/internal/text/charset"
	"github.com/drey-sampler/drey/internal/text/message"
)

// fileFormat is a format of data files.
type fileFormat struct {
	parse           func(path string, data []byte) (Columns, error)
	text            bool // a text table
	zipped, archive bool // gzip-compressed; a zip archive
	syntax          limit.Syntax
}

// formatAt is formatByName, but leaves the format of a file without an extension to its content.
func (o Options) formatAt(path string) (fileFormat, error) {
	if lacksExtension(path) {
		return fileFormat{parse: o.parseDetected, zipped: filepath.Ext(path) != ""}, nil
	}
	return o.formatByName(path)
}

// formatByName returns the format that a file's extension indicates.
func (o Options) formatByName(path string) (fileFormat, error) {
	base := strings.ToLower(filepath.Base(path))
	plain := strings.TrimSuffix(base, ".gz")
	k, sheets := fileFormat{zipped: plain != base}, false
	switch filepath.Ext(plain) {
	case ".json":
		k.parse, k.syntax = jsondata.ParseJSON, limit.JSON
	case ".jsonl", ".ndjson":
		k.parse, k.syntax = jsondata.ParseJSONLines, limit.JSON
	case ".npy":
		k.parse = columnar.ParseNPY
	case ".npz":
		k.parse = columnar.ParseNPZ
	case ".arrow", ".feather", ".ipc":
		k.parse = o.arrow().Parse
	case ".parquet", ".pq":
		k.parse = columnar.ParseParquet
	case ".xlsx", ".xlsm":
		k.parse, sheets = o.parseExcel, true
	case ".ods", ".fods":
		k.parse, sheets = o.parseODS, true
	case ".rds", ".rdata", ".rda":
		k.parse, sheets = o.parseRData, true
	case ".sav", ".zsav":
		k.parse = statistical.ParseSPSS
	case ".dta":
		k.parse = statistical.ParseStata
	case ".r", ".rdump":
		k.parse = statistical.ParseDump
	case ".zip":
		k.parse, k.archive = o.parseZip, true
	default:
		if slices.Contains(column.TextExtensions, filepath.Ext(plain)) {
			k.parse, k.text, k.syntax = o.parseCSV, true, limit.Lines
			break
		}
		return k, column.UnsupportedName(path, filepath.Ext(plain))
	}
	switch {
	case o.Sheet != "" && !sheets && !k.archive:
		return k, message.Errorf("%s: --sheet is for .xlsx, .ods and R files: leave it out", path)
	case o.Decimal != "" && !k.text && !k.archive:
		return k, message.Errorf("%s: --decimal is for tables of text, such as .csv: leave it out", path)
	}
	return k, nil
}

const parquetMagic = "PAR1"

// parserOf detects the format from the first bytes.
func (o Options) parserOf(data []byte) func(path string, data []byte) (Columns, error) {
	begins := func(s string) bool { return bytes.HasPrefix(data, []byte(s)) }
	switch {
	case begins(parquetMagic):
		return columnar.ParseParquet
	case begins("ARROW1"), begins("\xff\xff\xff\xff"):
		return o.arrow().Parse
	case begins(columnar.NPYMagic):
		return columnar.ParseNPY
	case begins("PK") && bytes.Contains(data, []byte("xl/workbook.xml")):
		return o.parseExcel
	case begins("PK") && spreadsheet.IsODS(data):
		return o.parseODS
	case begins("PK") && bytes.Contains(data, []byte(".npy")):
		return columnar.ParseNPZ
	case begins("PK"):
		return o.parseZip
	case statistical.IsStata(data):
		return statistical.ParseStata
	case statistical.IsSPSS(data):
		return statistical.ParseSPSS
	case statistical.IsRData(data):
		return o.parseRData
	}
	if text := bytes.TrimLeft(charset.Decode(data), " \t\r\n"); len(text) > 0 && (text[0] == '{' || text[0] == '[') {
		return jsondata.ParseJSON
	}
	return o.parseCSV
}

// columns parses the content of the file at path.
func (k fileFormat) columns(path string, data []byte) (Columns, error) {
	if k.zipped {
		var err error
		if data, err = limit.Gunzip(path, data, k.syntax); err != nil {
			return nil, err
		}
	}
	cols, err := k.parse(path, data)
	return column.Finish(path, cols, err)
}

func (o Options) arrow() columnar.ArrowOptions {
	return columnar.ArrowOptions{AllowUnmarked: o.AllowUnmarked}
}

func (o Options) parseCSV(path string, data []byte) (Columns, error) {
	return delimited.ParseCSV(path, data, o.Decimal)
}

func (o Options) parseExcel(path string, data []byte) (Columns, error) {
	return spreadsheet.ParseExcel(path, data, o.Sheet)
}

func (o Options) parseODS(path string, data []byte) (Columns, error) {
	return spreadsheet.ParseODS(path, data, o.Sheet)
}

func (o Options) parseRData(path string, data []byte) (Columns, error) {
	return statistical.ParseRData(path, data, o.Sheet)
}
