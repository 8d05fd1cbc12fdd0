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

	"github.com/drey-sampler/drey/internal/text/phrase"
)

// formats names what Read reads, for messages.
const formats = ".json, .csv, .tsv, .txt, .jsonl, .parquet, .arrow, .feather, .xlsx, .dta, .npy or .npz, and then .gz or .zip if it is packed"

// Read reads a data file by its name's ending. Errors name the file, the place in it and what to do; one that is a column's alone is
// its Err.
//
//   - JSON: an object of names; a value is a number, text, boolean or (nested) array of one of them, rectangular. Arrays
//     of integers stay exact 64-bit integers. The text "nan", "inf" and "-inf" (any case) among numbers, and the bare NaN
//     and Infinity that Python writes, are those numbers. A name that begins with _ is a comment. Or rows: an array of objects, or
//     an object in each line.
//   - CSV and other tables of text: a header line; a column of integers, of numbers, of true and false, of yes and no, or else of text.
//     Commas, semicolons, tabs, bars or spaces separate columns. Excel's .xlsx is read alike.
//   - Parquet and Arrow (file or stream), which Feather is, and Stata: columns of numbers, booleans, text, and lists of equal lengths. The
//     column of the index that pandas adds is left out.
//   - .npy: one array, named after the file; .npz: its arrays.
//   - A folder, or a pattern such as part-*.csv: the rows of all files, in the order of their names.
//   - "-", and a pipe: standard input, by its content.
//
// What doesn't fit in the memory that is free is refused before it is read, or unpacked.
func Read(path string) (Columns, error) { return Options{}.Read(path) }

// Options decide what a file leaves open. The zero value has it found out, and what can be read in two ways is an error.
type Options struct {
	Sheet   string // of a workbook with several
	Decimal string // Comma or Point, which numbers in tables of text have; the other stands for thousands
}

// The decimal marks.
const (
	Comma = "comma"
	Point = "point"
)

// Read is the function Read with the options.
func (o Options) Read(path string) (Columns, error) {
	if path == "-" {
		return o.readPipe("standard input", os.Stdin)
	}
	parts, err := partsOf(path)
	if err != nil {
		return nil, err
	}
	if parts != nil {
		return o.readParts(path, parts)
	}
	return o.readFile(path)
}

func (o Options) readFile(path string) (Columns, error) {
	info, statErr := os.Stat(path)
	if statErr == nil && info.Mode()&(os.ModeNamedPipe|os.ModeCharDevice) != 0 {
		f, err := os.Open(path)
		if err != nil {
			return nil, fmt.Errorf("%s: can't be read: %w", path, err)
		}
		defer f.Close()
		return o.readPipe(path, f)
	}
	k, err := o.kindAt(path)
	if err != nil {
		return nil, err
	}
	if statErr == nil && k.text && !k.zipped && info.Size() >= int64(largeText) {
		if cols, err := o.readLarge(path); !errors.Is(err, errUnusual) {
			return named(path, cols, err)
		}
	}
	if statErr == nil {
		if err := fits(path, info.Size()); err != nil {
			return nil, err
		}
	}
	data, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: no such file", path)
	case err != nil:
		return nil, fmt.Errorf("%s: can't be read: %w", path, errors.Unwrap(err))
	}
	return k.columns(path, data)
}

// readPipe reads data that have no name, and so are of the kind that they look like.
func (o Options) readPipe(name string, r io.Reader) (Columns, error) {
	free := freeMemory()
	data, err := io.ReadAll(io.LimitReader(r, free/copies+1))
	if err != nil {
		return nil, fmt.Errorf("%s: can't be read: %w", name, err)
	}
	if int64(len(data)) > free/copies {
		return nil, tooLarge(name, "more than "+phrase.Bytes(free/copies), free)
	}
	if bytes.HasPrefix(data, []byte{0x1f, 0x8b}) {
		if data, err = gunzip(name, data); err != nil {
			return nil, err
		}
	}
	return kind{parse: o.parserOf(data)}.columns(name, data)
}

// parserOf tells the format by what files begin with.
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
	case begins("PK") && bytes.Contains(data, []byte(".npy")):
		return parseNPZ
	case begins("PK"):
		return o.parseZip
	case isStata(data):
		return parseStata
	}
	if text := bytes.TrimLeft(decodeText(data), " \t\r\n"); len(text) > 0 && (text[0] == '{' || text[0] == '[') {
		return parseJSON
	}
	return o.parseCSV
}

// Parse reads the content of a data file that is not on disk, such as one embedded in a program. name is the file's: it
// tells the format, and errors begin with it.
func Parse(name string, data []byte) (Columns, error) {
	k, err := Options{}.kindOf(name)
	if err != nil {
		return nil, err
	}
	return k.columns(name, data)
}

// kind is a format of data files.
type kind struct {
	parse           func(path string, data []byte) (Columns, error)
	text            bool // a table of text
	zipped, archive bool // with gzip; a zip archive
}

// textEndings are those of tables of text.
var textEndings = []string{".csv", ".tsv", ".tab", ".txt", ".dat"}

// kindAt is kindOf of a path on this computer. One without an ending that is not there may be a folder that is gone.
func (o Options) kindAt(path string) (kind, error) {
	k, err := o.kindOf(path)
	if _, gone := os.Stat(path); err != nil && filepath.Ext(path) == "" && errors.Is(gone, fs.ErrNotExist) {
		err = fmt.Errorf("%s: no such file", path)
	}
	return k, err
}

// kindOf tells the format by a file's name.
func (o Options) kindOf(path string) (kind, error) {
	base := strings.ToLower(filepath.Base(path))
	plain := strings.TrimSuffix(base, ".gz")
	k := kind{zipped: plain != base}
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
		k.parse = o.parseExcel
	case ".dta":
		k.parse = parseStata
	case ".zip":
		k.parse, k.archive = o.parseZip, true
	default:
		if slices.Contains(textEndings, filepath.Ext(plain)) {
			k.parse, k.text = o.parseCSV, true
			break
		}
		return k, fmt.Errorf("%s: unknown kind of data file: the name must end in %s", path, formats)
	}
	workbook := strings.HasPrefix(filepath.Ext(plain), ".xls")
	switch {
	case o.Sheet != "" && !workbook && !k.archive:
		return k, fmt.Errorf("%s: --sheet is for .xlsx: leave it out", path)
	case o.Decimal != "" && !k.text && !k.archive:
		return k, fmt.Errorf("%s: --decimal is for tables of text, such as .csv: leave it out", path)
	}
	return k, nil
}

// columns parses the content of the file at path.
func (k kind) columns(path string, data []byte) (Columns, error) {
	if k.zipped {
		var err error
		if data, err = gunzip(path, data); err != nil {
			return nil, err
		}
	}
	cols, err := k.parse(path, data)
	return named(path, cols, err)
}

// named returns the columns of the file at path with what they have in every format.
func named(path string, cols Columns, err error) (Columns, error) {
	if err != nil {
		return nil, err
	}
	for i := range cols {
		c := &cols[i]
		c.in(path)
		if known := c.known(); len(known.Strings) > 0 && known.toBool("yes", "no") {
			known.noteYes()
		}
		c.parseTexts()
	}
	return cols, nil
}

// in says which file the column is of.
func (c *Column) in(path string) {
	if c.File = path; c.Partial != nil {
		c.Partial.File = path
	}
}

func (c *Column) noteYes() {
	c.Note = fmt.Sprintf("column %s of the data: yes is taken for 1, no for 0", c.Name)
}

// atLine is an error at a line of a text file.
func atLine(path string, line int, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", path, line, fmt.Sprintf(format, args...))
}
