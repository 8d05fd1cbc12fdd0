package datafile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/charset"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// formats lists the supported extensions, for messages.
const formats = ".json, .csv, .tsv, .txt, .jsonl, .parquet, .arrow, .feather, .xlsx, .ods, .sav, .dta, .rds, .RData, .R, .npy or .npz, and then .gz or .zip if it is packed"

// Read reads a data file by its name's ending. Errors name the file, the place in it and what to do; one that is a
// column's alone is its Err.
//
//   - JSON: an object of names; a value is a number, text, boolean or (nested) array of one of them, rectangular. Arrays
//     of integers stay exact 64-bit integers. The text "nan", "inf" and "-inf" (any case) among numbers, and the bare NaN
//     and Infinity that Python writes, are those numbers. A name that begins with _ is a comment. Or rows: an array of objects, or
//     an object in each line.
//   - CSV and other tables of text: a header line; a column of integers, of numbers, of true and false, of yes and no, or else of text.
//     Commas, semicolons, tabs, bars or spaces separate columns. The sheets of .xlsx and .ods files are read alike.
//   - Parquet and Arrow (file or stream), which Feather is, and Stata: columns of numbers, booleans, text, and lists of equal lengths. The
//     column of the index that pandas adds is left out.
//   - SPSS's .sav and .zsav, and R's .rds and .RData: a table with its value labels, factors, dates and missing values. An R file may
//     also hold named vectors and arrays.
//   - .R and .rdump: numbers, vectors and arrays in the format of R's dump, as CmdStan reads it.
//   - .npy: one array, named after the file; .npz: its arrays.
//   - A folder, or a pattern such as part-*.csv: the rows of all files, in the order of their names.
//   - s3://BUCKET/PATH and gs://BUCKET/PATH: any of these in object storage.
//   - "-", and a pipe: standard input, by its content.
//
// What doesn't fit in the memory that is free is refused before it is read, or unpacked.
func Read(path string) (Columns, error) { return Options{}.Read(path) }

// Options resolves what a file leaves ambiguous. With the zero value it is inferred, and a true ambiguity is an error.
type Options struct {
	Sheet   string // the worksheet to read, or the data frame of an R file
	Decimal string // the decimal mark of text tables, Comma or Point; the other separates thousands
	// ByPart makes a Table infer the numbers of each part from its own rows, and spell Booleans as the last row does. It
	// is for the runs of earlier releases.
	ByPart bool
	// Unchecked reads the files that a table format has replaced, as far as earlier releases did, and joins durations
	// whatever their units. It is for the runs of those releases.
	Unchecked bool
	// Uses reports whether the model may use a column; nil means all. Where the format allows, the others are not read:
	// they have only a name and an Err.
	Uses func(column string) bool

	listing *listing // set by locate for a URL
}

// The decimal marks.
const (
	Comma = "comma"
	Point = "point"
)

// Read is like the function Read, with options.
func (o Options) Read(path string) (Columns, error) {
	if path == "-" {
		cols, err := o.readPipe("standard input", os.Stdin)
		return cols.fromFiles(1), err
	}
	o, parts, err := o.locate(path)
	if err != nil {
		return nil, err
	}
	if parts != nil {
		cols, err := o.readParts(path, parts)
		return cols.fromFiles(len(parts)), err
	}
	cols, err := o.readSingle(path)
	return cols.fromFiles(1), err
}

// fromFiles sets Files, if the columns are a table.
func (cs Columns) fromFiles(n int) Columns {
	if slices.ContainsFunc(cs, func(c Column) bool { return c.known().isArray }) {
		return cs
	}
	for i := range cs {
		cs[i].Files, cs[i].known().Files = n, n
	}
	return cs
}

// asArrays marks a parser's columns as named arrays.
func asArrays(cols Columns, err error) (Columns, error) {
	for i := range cols {
		cols[i].known().isArray = true
	}
	return cols, err
}

// readSingle reads the only file of a table.
func (o Options) readSingle(path string) (Columns, error) {
	footers, err := o.footers([]string{path})
	if err != nil {
		return nil, err
	}
	f := footers[0]
	if f == nil {
		return o.readFile(path)
	}
	used, skipped := o.split(f.names())
	if err := fits(path, f.size(f.Groups, used)); err != nil {
		return nil, err
	}
	if f, err = o.prefetched(f); err != nil {
		return nil, err
	}
	return finishColumns(path, append(f.columns(0, len(f.Groups), used), skipped...), nil)
}

// split returns the names that the model may use, never nil, and a placeholder for each other column.
func (o Options) split(names []string) (used []string, skipped Columns) {
	used = []string{}
	for _, name := range names {
		if o.Uses == nil || o.Uses(name) {
			used = append(used, name)
			continue
		}
		c := Column{Name: name}
		c.unusable(fmt.Errorf("column %s: %w", name, ErrSkipped))
		skipped = append(skipped, c)
	}
	return used, skipped
}

// ErrSkipped is the error of a column that Options.Uses excludes.
var ErrSkipped = errors.New("not read, because the model does not name it")

func (o Options) readFile(path string) (Columns, error) {
	size, kind, statErr := o.stat(path)
	if statErr == nil && kind&(os.ModeNamedPipe|os.ModeCharDevice) != 0 {
		f, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("%s: can't be read: %w", path, err)
		}
		defer f.Close()
		return o.readPipe(path, f)
	}
	k, err := o.formatAt(path)
	if err != nil {
		return nil, err
	}
	if statErr == nil && k.text && !k.zipped && size >= int64(largeText) {
		if cols, err := o.readLarge(path); !errors.Is(err, errNotStreamable) {
			return finishColumns(path, cols, err)
		}
	}
	if statErr == nil {
		if err := fits(path, size); err != nil {
			return nil, err
		}
	}
	data, err := o.content(path)
	switch {
	case err != nil && o.listing != nil: // it names the URL
		return nil, err
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: no such file", path)
	case err != nil:
		return nil, fmt.Errorf("%s: can't be read: %w", path, errors.Unwrap(err))
	}
	return k.columns(path, data)
}

// readPipe reads data without a file name, and detects their format from the content.
func (o Options) readPipe(name string, r io.Reader) (Columns, error) {
	free := freeMemory()
	data, err := io.ReadAll(io.LimitReader(r, free/copies+1))
	if err != nil {
		return nil, fmt.Errorf("%s: can't be read: %w", name, err)
	}
	if int64(len(data)) > free/copies {
		return nil, tooLarge(name, "more than "+phrase.Bytes(free/copies), free)
	}
	if data, err = uncompressed(name, data); err != nil {
		return nil, err
	}
	if err := unsupportedContent(name, data); err != nil {
		return nil, err
	}
	return fileFormat{parse: o.parserOf(data)}.columns(name, data)
}

// parserOf detects the format from the first bytes.
func (o Options) parserOf(data []byte) func(path string, data []byte) (Columns, error) {
	begins := func(s string) bool { return bytes.HasPrefix(data, []byte(s)) }
	switch {
	case begins("PAR1"):
		return parseParquet
	case begins("ARROW1"), begins("\xff\xff\xff\xff"):
		return parseArrow
	case begins(npyMagic):
		return parseNPY
	case begins("PK") && bytes.Contains(data, []byte("xl/workbook.xml")):
		return o.parseExcel
	case begins("PK") && isODS(data):
		return o.parseODS
	case begins("PK") && bytes.Contains(data, []byte(".npy")):
		return parseNPZ
	case begins("PK"):
		return o.parseZip
	case isStata(data):
		return parseStata
	case isSPSS(data):
		return parseSPSS
	case isRData(data):
		return o.parseRData
	}
	if text := bytes.TrimLeft(charset.Decode(data), " \t\r\n"); len(text) > 0 && (text[0] == '{' || text[0] == '[') {
		return parseJSON
	}
	return o.parseCSV
}

// Parse reads the content of a data file that is not on disk, such as one embedded in a program. The file's name
// selects the format and prefixes errors.
func Parse(name string, data []byte) (Columns, error) {
	k, err := Options{}.formatByName(name)
	if err != nil {
		return nil, err
	}
	return k.columns(name, data)
}

// fileFormat is a format of data files.
type fileFormat struct {
	parse           func(path string, data []byte) (Columns, error)
	text            bool // a text table
	zipped, archive bool // gzip-compressed; a zip archive
}

// textExtensions are the extensions of text tables.
var textExtensions = []string{".csv", ".tsv", ".tab", ".txt", ".dat"}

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
		k.parse = parseJSON
	case ".jsonl", ".ndjson":
		k.parse = parseJSONLines
	case ".npy":
		k.parse = parseNPY
	case ".npz":
		k.parse = parseNPZ
	case ".arrow", ".feather", ".ipc":
		k.parse = parseArrow
	case ".parquet", ".pq":
		k.parse = parseParquet
	case ".xlsx", ".xlsm":
		k.parse, sheets = o.parseExcel, true
	case ".ods", ".fods":
		k.parse, sheets = o.parseODS, true
	case ".rds", ".rdata", ".rda":
		k.parse, sheets = o.parseRData, true
	case ".sav", ".zsav":
		k.parse = parseSPSS
	case ".dta":
		k.parse = parseStata
	case ".r", ".rdump":
		k.parse = parseDump
	case ".zip":
		k.parse, k.archive = o.parseZip, true
	default:
		if slices.Contains(textExtensions, filepath.Ext(plain)) {
			k.parse, k.text = o.parseCSV, true
			break
		}
		return k, unsupportedName(path, filepath.Ext(plain))
	}
	switch {
	case o.Sheet != "" && !sheets && !k.archive:
		return k, message.Errorf("%s: --sheet is for .xlsx, .ods and R files: leave it out", path)
	case o.Decimal != "" && !k.text && !k.archive:
		return k, message.Errorf("%s: --decimal is for tables of text, such as .csv: leave it out", path)
	}
	return k, nil
}

// columns parses the content of the file at path.
func (k fileFormat) columns(path string, data []byte) (Columns, error) {
	if k.zipped {
		var err error
		if data, err = gunzip(path, data); err != nil {
			return nil, err
		}
	}
	cols, err := k.parse(path, data)
	return finishColumns(path, cols, err)
}

// finishColumns applies the steps that all formats share: it records the path, and converts yes/no and numeric text.
func finishColumns(path string, cols Columns, err error) (Columns, error) {
	if err != nil {
		return nil, err
	}
	for i := range cols {
		c := &cols[i]
		c.setFile(path)
		if known := c.known(); len(known.Strings) > 0 && known.toBool("yes", "no") {
			known.noteYes()
		}
		c.inferNumbers()
	}
	return cols, nil
}

// setFile records the file that the column comes from.
func (c *Column) setFile(path string) {
	if c.File = path; c.Partial != nil {
		c.Partial.File = path
	}
}

func (c *Column) noteYes() {
	c.Note = fmt.Sprintf("column %s of the data: yes is taken for 1, no for 0", c.Name)
}

// atLine returns an error at a line of a text file.
func atLine(path string, line int, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %w", path, line, message.Errorf(format, args...))
}
