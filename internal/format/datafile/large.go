package datafile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"unicode/utf8"
)

// Sizes in bytes: of files of text that are read piece by piece, so that they are never in memory as a whole, and of the head that shows how
// such a file is written. Tests change them.
var (
	largeText = 16 << 20
	headText  = 4 << 20
)

// errUnusual says that a file has to be in memory as a whole: how it is written can't be told from its head.
var errUnusual = errors.New("not written as the head says")

// readLarge reads a large table of text.
func (o Options) readLarge(path string) (Columns, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, errUnusual // who reads all of it says why
	}
	text, err := o.textIn(path, reopened(path), info.Size()) // Column.Spelled may read it later
	if err != nil {
		return nil, err
	}
	return text.table(text.left)
}

// textIn returns the text of a file of so many bytes, once its head has shown how it is written.
func (o Options) textIn(path string, f io.ReaderAt, size int64) (*csvText, error) {
	head := make([]byte, min(int64(headText), size))
	if n, err := f.ReadAt(head, 0); n < len(head) {
		return nil, errors.Join(errUnusual, err)
	}
	text := &csvText{path: path, file: f, left: size}
	if rest, found := bytes.CutPrefix(head, []byte("\ufeff")); found {
		head, text.at, text.left = rest, int64(len(head)-len(rest)), text.left-int64(len(head)-len(rest))
	}
	head = head[:bytes.LastIndexByte(head, '\n')+1]
	if !telling(head) {
		return nil, errUnusual
	}
	var err error
	if text.dialect, err = o.dialectOf(path, head); err != nil || text.separator == ' ' {
		return nil, errUnusual
	}
	unseen := "" // what would be a decimal mark, or a separator, that the head doesn't have
	switch {
	case o.Decimal != "" || text.separator == ',' && !text.single:
	case text.comma:
		unseen = "."
	default:
		unseen = ","
	}
	text.accept = func(piece string) error {
		if !utf8.ValidString(piece) || unseen != "" && strings.Contains(piece, unseen) {
			return errUnusual
		}
		return nil
	}
	return text, nil
}

// telling reports whether the first lines of a file of text show how it is written: they are UTF-8 without a title, and the rows that are
// looked at are all there, whatever separates their cells.
func telling(head []byte) bool {
	if len(head) == 0 || !bytes.Equal(head, belowTitle(decodeText(head))) {
		return false
	}
	for _, s := range append([]rune{' '}, separators...) {
		c := dialect{separator: s}.cut(head)
		for range mostAbove {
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
