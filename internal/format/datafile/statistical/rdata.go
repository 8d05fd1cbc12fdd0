package statistical

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// The files of R's saveRDS, which hold one object, and of save, which hold several by name: their header, and
// the choice of the object.

// rHeader returns the byte order of uncompressed R data and what follows the mark of it, or nil for other data. A
// workspace begins with one more line.
func rHeader(data []byte) (c *cursor, workspace bool) {
	if workspace = len(data) > 5 && string(data[:2]) == "RD" && data[4] == '\n'; workspace {
		data = data[5:]
	}
	for mark, order := range map[string]binary.ByteOrder{"X\n": binary.BigEndian, "B\n": binary.LittleEndian} {
		if rest, ok := bytes.CutPrefix(data, []byte(mark)); ok && len(rest) >= 4 && order.Uint32(rest)|1 == 3 {
			return &cursor{rest: rest, order: order}, workspace
		}
	}
	return nil, false
}

// IsRData reports whether uncompressed data begin like a file of R's saveRDS or save.
func IsRData(data []byte) bool {
	c, _ := rHeader(data)
	return c != nil
}

// ParseRData reads an .rds or .RData file. Its content says which it is, since people mix up the extensions.
func ParseRData(path string, packed []byte, sheet string) (column.Columns, error) {
	data, err := limit.Uncompressed(path, packed)
	if err != nil {
		return nil, err
	}
	c, workspace := rHeader(data)
	if c == nil && (bytes.HasPrefix(data, []byte("A\n")) || bytes.HasPrefix(data, []byte("RDA"))) {
		return nil, fmt.Errorf("%s: R's ASCII format can't be read: save the data again with ascii = FALSE", path)
	}
	if c == nil {
		return nil, column.NotA(path, "a file of R's saveRDS or save", data)
	}
	r := &rReader{cursor: *c, native: newTextDecoder(""), room: limit.NewAllowance(path, len(data))}
	version := r.int32()
	r.take(8) // the versions of R that wrote it and that can read it
	if version == 3 {
		r.native = newTextDecoder(string(r.take(r.int32())))
	}
	all := r.object()
	if over := (limit.Overrun{}); errors.As(r.err, &over) {
		return nil, over.Err
	} else if r.err != nil {
		return nil, fmt.Errorf("%s: damaged R file: %w", path, r.err)
	}
	if err := r.native.check(path, "convert its strings with enc2utf8 in R"); err != nil {
		return nil, err
	}
	name, _, _ := strings.Cut(filepath.Base(path), ".")
	name, object, about, err := chooseRObject(path, name, sheet, all, workspace)
	if err != nil {
		return nil, err
	}
	cols := object.columns(name)
	if !slices.ContainsFunc(cols, func(c column.Column) bool { return c.Err == nil }) {
		if len(cols) > 0 && object.is("data.frame") {
			return nil, fmt.Errorf("%s: %w", path, cols[0].Err)
		}
		return nil, fmt.Errorf("%s: holds %s, not data: save a data frame, or a named list of vectors and arrays",
			path, object.describe())
	}
	if cols = finishTyped(path, cols, about); !workspace && object != all && object.is("data.frame") && sheet == "" {
		list := sync.OnceValue(func() column.Columns {
			elements, _ := column.Finish(path, finishTyped(path, all.columns(name), ""), nil)
			return elements
		})
		for i := range cols {
			cols[i].Known().List = list
		}
	}
	return cols, nil
}

// chooseRObject returns the object that has the data: among several, the one that sheet names, or else the only data
// frame. If there is none, the objects themselves are the columns, and so they are in a list of several data frames and
// some numbers, which is the data of a Stan program. about is a note on the choice.
func chooseRObject(path, name, sheet string, all *rObject, workspace bool) (_ string, _ *rObject, about string, _ error) {
	names := all.names()
	if sheet != "" {
		i := slices.Index(names, sheet)
		if i < 0 || all.is("data.frame") {
			return "", nil, "", message.Errorf("%s: has no data frame %s for --sheet to choose (it has %s)", path,
				column.Quote(sheet), cmp.Or(phrase.Some(names, 12), "no names"))
		}
		return sheet, all.item(i), "", nil
	}
	if all.is("data.frame") || !workspace && all.class() != "" {
		return name, all, "", nil
	}
	var frames []string
	for i, name := range names {
		if all.item(i).is("data.frame") {
			frames = append(frames, name)
		}
	}
	switch {
	case workspace && len(names) == 1:
		return names[0], all.item(0), "", nil
	case len(frames) > 1 && !workspace && slices.ContainsFunc(all.items, (*rObject).isNumeric):
		return name, all, "", nil
	case len(frames) > 1:
		return "", nil, "", message.Errorf("%s: has the data frames %s: --sheet NAME says which to read", path, phrase.Some(frames, 12))
	case len(frames) == 1 && len(names) > 1:
		about = fmt.Sprintf("the data frame %s is read, and the file's other objects are left out", column.Quote(frames[0]))
		fallthrough
	case len(frames) == 1:
		return frames[0], all.item(slices.Index(names, frames[0])), about, nil
	}
	return name, all, "", nil
}

// attribute returns the attribute of that name. If there is none it is empty, not nil.
func (o *rObject) attribute(name string) *rObject {
	if o != nil && o.attributes != nil {
		if found := o.attributes.item(slices.Index(o.attributes.texts, name)); found != nil {
			return found
		}
	}
	return &rObject{}
}

func (o *rObject) class() string        { return o.attribute("class").text() }
func (o *rObject) is(class string) bool { return slices.Contains(o.attribute("class").texts, class) }

// names returns the names of a list's elements, and nil for other objects.
func (o *rObject) names() []string {
	if o != nil && o.kind == rPairlist {
		return o.texts
	}
	if names := o.attribute("names").texts; o != nil && o.kind == rList && len(names) == len(o.items) {
		return names
	}
	return nil
}
