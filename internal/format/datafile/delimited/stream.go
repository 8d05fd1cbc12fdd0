package delimited

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/charset"
)

// Sizes in bytes, which tests change: the size from which a text file is streamed instead of loaded whole, and the size
// of the head from which its dialect is inferred.
var (
	LargeText = 16 << 20
	HeadText  = 4 << 20
)

// ErrNotStreamable reports that a file must be loaded whole, because its head does not determine its dialect.
var ErrNotStreamable = errors.New("the head of the file does not determine its dialect")

// ReadStream reads a text table in chunks. Column.Spelled may read r again later.
func ReadStream(path string, r io.ReaderAt, size int64, decimal string) (column.Columns, error) {
	text, err := openStream(path, r, size, decimal)
	if err != nil {
		return nil, err
	}
	return text.table(text.left)
}

// openStream infers the dialect of a file from its head and returns its text, ready for streaming.
func openStream(path string, f io.ReaderAt, size int64, decimal string) (*csvText, error) {
	head := make([]byte, min(int64(HeadText), size))
	if n, err := f.ReadAt(head, 0); n < len(head) {
		return nil, errors.Join(ErrNotStreamable, err)
	}
	text := &csvText{path: path, file: f, left: size}
	if rest, found := bytes.CutPrefix(head, []byte("\ufeff")); found {
		head, text.at, text.left = rest, int64(len(head)-len(rest)), text.left-int64(len(head)-len(rest))
	}
	head = head[:bytes.LastIndexByte(head, '\n')+1]
	if !isRepresentative(head) {
		return nil, ErrNotStreamable
	}
	var err error
	if text.dialect, err = dialectOf(path, head, decimal); err != nil || text.separator == ' ' {
		return nil, ErrNotStreamable
	}
	if names, row := twoRows(head, text.separator); !text.rowNames && len(row) > len(names) && Filled(row[len(names):]) > 0 {
		return nil, ErrNotStreamable // later rows may show that there are row names
	}
	unseen := "" // a mark that would contradict the head's dialect
	switch {
	case decimal != "" || text.separator == ',' && !text.single:
	case text.comma:
		unseen = "."
	default:
		unseen = ","
	}
	text.accept = func(piece string) error {
		if !utf8.ValidString(piece) || unseen != "" && strings.Contains(piece, unseen) {
			return ErrNotStreamable
		}
		return nil
	}
	return text, nil
}

// isRepresentative reports whether head suffices to infer the dialect: it is UTF-8, has no title, and contains all rows
// that inference looks at, whatever the separator.
func isRepresentative(head []byte) bool {
	if len(head) == 0 || !bytes.Equal(head, belowTitle(charset.Decode(head))) {
		return false
	}
	for _, s := range append([]rune{' '}, Separators...) {
		c := dialect{separator: s}.split(head)
		for range HeaderSearchRows {
			if _, _, err := c.next(); err != nil {
				break
			}
		}
		if c.text == "" {
			return false
		}
	}
	return true
}
