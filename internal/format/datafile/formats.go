package datafile

// This file chooses the reader of a file, by its name or its first bytes.

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/charset"
	"github.com/drey-sampler/drey/internal/text/message"
)

// fileFormat is a format of data files.
type fileFormat struct {
	parse           func(path string, data []byte) (Columns, error)
	text            bool // a text table
	zipped, archive bool // gzip-compressed; a zip archive
}

// formatAt is formatByName for a local path. A missing path without an extension is reported as missing: it may have
// been a folder.
func (o Options) formatAt(path string) (fileFormat, error) {
	k, err := o.formatByName(path)
	if _, _, gone := o.stat(path); err != nil && filepath.Ext(path) == "" && errors.Is(gone, fs.ErrNotExist) {
		err = fmt.Errorf("%s: no such file", path)
	}
	return k, err
}

// formatByName returns the format that a file's extension indicates.
func (o Options) formatByName(path string) (fileFormat, error) {
	base := strings.ToLower(filepath.Base(path))
	plain := strings.TrimSuffix(base, ".gz")
	k, sheets := fileFormat{zipped: plain != base}, false
	switch filepath.Ext(plain) {
	case ".json":
		k.parse = ParseJSON
	case ".jsonl", ".ndjson":
		k.parse = ParseJSONLines
	case ".npy":
		k.parse = ParseNPY
	case ".npz":
		k.parse = ParseNPZ
	case ".arrow", ".feather", ".ipc":
		k.parse = ParseArrow
	case ".parquet", ".pq":
		k.parse = ParseParquet
	case ".xlsx", ".xlsm":
		k.parse, sheets = o.parseExcel, true
	case ".ods", ".fods":
		k.parse, sheets = o.parseODS, true
	case ".rds", ".rdata", ".rda":
		k.parse, sheets = o.parseRData, true
	case ".sav", ".zsav":
		k.parse = ParseSPSS
	case ".dta":
		k.parse = ParseStata
	case ".r", ".rdump":
		k.parse = ParseDump
	case ".zip":
		k.parse, k.archive = o.parseZip, true
	default:
		if slices.Contains(TextExtensions, filepath.Ext(plain)) {
			k.parse, k.text = o.parseCSV, true
			break
		}
		return k, UnsupportedName(path, filepath.Ext(plain))
	}
	switch {
	case o.Sheet != "" && !sheets && !k.archive:
		return k, message.Errorf("%s: --sheet is for .xlsx, .ods and R files: leave it out", path)
	case o.Decimal != "" && !k.text && !k.archive:
		return k, message.Errorf("%s: --decimal is for tables of text, such as .csv: leave it out", path)
	}
	return k, nil
}

// parserOf detects the format from the first bytes.
func (o Options) parserOf(data []byte) func(path string, data []byte) (Columns, error) {
	begins := func(s string) bool { return bytes.HasPrefix(data, []byte(s)) }
	switch {
	case begins("PAR1"):
		return ParseParquet
	case begins("ARROW1"), begins("\xff\xff\xff\xff"):
		return ParseArrow
	case begins(NPYMagic):
		return ParseNPY
	case begins("PK") && bytes.Contains(data, []byte("xl/workbook.xml")):
		return o.parseExcel
	case begins("PK") && IsODS(data):
		return o.parseODS
	case begins("PK") && bytes.Contains(data, []byte(".npy")):
		return ParseNPZ
	case begins("PK"):
		return o.parseZip
	case IsStata(data):
		return ParseStata
	case IsSPSS(data):
		return ParseSPSS
	case IsRData(data):
		return o.parseRData
	}
	if text := bytes.TrimLeft(charset.Decode(data), " \t\r\n"); len(text) > 0 && (text[0] == '{' || text[0] == '[') {
		return ParseJSON
	}
	return o.parseCSV
}

// columns parses the content of the file at path.
func (k fileFormat) columns(path string, data []byte) (Columns, error) {
	if k.zipped {
		var err error
		if data, err = Gunzip(path, data); err != nil {
			return nil, err
		}
	}
	cols, err := k.parse(path, data)
	return Finish(path, cols, err)
}

func (o Options) parseCSV(path string, data []byte) (Columns, error) {
	return ParseCSV(path, data, o.Decimal)
}

func (o Options) parseExcel(path string, data []byte) (Columns, error) {
	return ParseExcel(path, data, o.Sheet)
}

func (o Options) parseODS(path string, data []byte) (Columns, error) {
	return ParseODS(path, data, o.Sheet)
}

func (o Options) parseRData(path string, data []byte) (Columns, error) {
	return ParseRData(path, data, o.Sheet)
}
