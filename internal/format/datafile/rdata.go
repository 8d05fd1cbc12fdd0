package datafile

import (
	"bytes"
	"cmp"
	"compress/bzip2"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// The files of R's saveRDS, which hold one object, and of save, which hold several by name: their compression, the
// choice of the object, and its conversion to columns.

// The first bytes of the compressed files that R writes.
const (
	gzipMagic  = "\x1f\x8b"
	bzip2Magic = "BZh"
	xzMagic    = "\xfd7zXZ\x00"
	zstdMagic  = "\x28\xb5\x2f\xfd"
)

// maxWindow limits the memory that the header of an xz or zstd stream may ask for. R's highest levels need no more.
const maxWindow = 128 << 20

// uncompressed returns data without their gzip, bzip2, xz or zstd compression, if they have any.
func uncompressed(path string, data []byte) ([]byte, error) {
	source, size := bytes.NewReader(data), int64(len(data))
	switch {
	case bytes.HasPrefix(data, []byte(gzipMagic)):
		return gunzip(path, data)
	case bytes.HasPrefix(data, []byte(bzip2Magic)) && len(data) > 10 && string(data[4:10]) == "1AY&SY":
		return decompress(path, "bzip2", bzip2.NewReader(source), size)
	case bytes.HasPrefix(data, []byte(xzMagic)):
		z, err := xz.NewReader(source, maxWindow)
		if err != nil {
			return nil, fmt.Errorf("%s: damaged xz file: %w", path, err)
		}
		return decompress(path, "xz", z, size)
	case bytes.HasPrefix(data, []byte(zstdMagic)):
		z, err := zstd.NewReader(source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, fmt.Errorf("%s: damaged zstd file: %w", path, err)
		}
		defer z.Close()
		return decompress(path, "zstd", z, size)
	}
	return data, nil
}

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

func isRData(data []byte) bool {
	c, _ := rHeader(data)
	return c != nil
}

// parseRData reads an .rds or .RData file. Its content says which it is, since people mix up the extensions.
func (o Options) parseRData(path string, packed []byte) (Columns, error) {
	data, err := uncompressed(path, packed)
	if err != nil {
		return nil, err
	}
	c, workspace := rHeader(data)
	if c == nil && (bytes.HasPrefix(data, []byte("A\n")) || bytes.HasPrefix(data, []byte("RDA"))) {
		return nil, fmt.Errorf("%s: R's ASCII format can't be read: save the data again with ascii = FALSE", path)
	}
	if c == nil {
		return nil, notA(path, "a file of R's saveRDS or save", data)
	}
	r := &rReader{cursor: *c, native: newTextDecoder(""), room: newAllowance(path, len(data))}
	version := r.int32()
	r.take(8) // the versions of R that wrote it and that can read it
	if version == 3 {
		r.native = newTextDecoder(string(r.take(r.int32())))
	}
	object := r.object()
	if over := (overrun{}); errors.As(r.err, &over) {
		return nil, over.error
	} else if r.err != nil {
		return nil, fmt.Errorf("%s: damaged R file: %w", path, r.err)
	}
	if err := r.native.check(path, "convert its strings with enc2utf8 in R"); err != nil {
		return nil, err
	}
	name, _, _ := strings.Cut(filepath.Base(path), ".")
	name, object, about, err := o.chooseRObject(path, name, object, workspace)
	if err != nil {
		return nil, err
	}
	cols := object.columns(name)
	if !slices.ContainsFunc(cols, func(c Column) bool { return c.Err == nil }) {
		if len(cols) > 0 && object.is("data.frame") {
			return nil, fmt.Errorf("%s: %w", path, cols[0].Err)
		}
		return nil, fmt.Errorf("%s: holds %s, not data: save a data frame, or a named list of vectors and arrays",
			path, object.describe())
	}
	return finishTyped(path, cols, about), nil
}

// chooseRObject returns the object that has the data: among several, the one that o.Sheet names, or else the only data
// frame. If there is none, the objects themselves are the columns. about is a note on the choice.
func (o Options) chooseRObject(path, name string, all *rObject, workspace bool) (_ string, _ *rObject, about string, _ error) {
	names := all.names()
	if o.Sheet != "" {
		i := slices.Index(names, o.Sheet)
		if i < 0 || all.is("data.frame") {
			return "", nil, "", message.Errorf("%s: has no data frame %s for --sheet to choose (it has %s)", path,
				quote(o.Sheet), cmp.Or(phrase.Some(names, 12), "no names"))
		}
		return o.Sheet, all.item(i), "", nil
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
	case len(frames) > 1:
		return "", nil, "", message.Errorf("%s: has the data frames %s: --sheet NAME says which to read", path, phrase.Some(frames, 12))
	case len(frames) == 1 && len(names) > 1:
		about = fmt.Sprintf("the data frame %s is read, and the file's other objects are left out", quote(frames[0]))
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

// describe names the class or type of an object that is not data.
func (o *rObject) describe() string {
	switch {
	case o == nil:
		return "nothing"
	case o.class() != "":
		return "an object of class " + quote(o.class())
	}
	return cmp.Or(map[int]string{rList: "a list", rPairlist: "a list", rClosure: "a function", rEnvironment: "an environment",
		rComplex: "a complex vector", rRaw: "a raw vector"}[o.kind], "an object of R's type "+strconv.Itoa(o.kind))
}

// columns returns the columns of a data frame, the elements of a plain list, the named columns of a matrix, or else
// the object itself under the given name.
func (o *rObject) columns(name string) (cols Columns) {
	if frame := o.is("data.frame"); frame || o.names() != nil && (o.class() == "" || o.is("list")) {
		for i, name := range o.names() {
			c := o.item(i).column(name)
			if !frame && slices.Equal(c.Shape, []int{1}) && o.item(i).attribute("dim").numbers == nil {
				c.Shape = nil // R has no scalars; as in RStan, as.array keeps a vector of one element
			}
			if name != "" {
				cols = append(cols, c)
			}
		}
		return cols
	}
	shape, names := o.attribute("dim").numbers, o.attribute("dimnames").item(1)
	if o == nil || o.kind != rInteger && o.kind != rDouble || names == nil || names.kind != rString || len(shape) != 2 ||
		shape[1] != float64(len(names.texts)) || shape[0]*shape[1] != float64(len(o.numbers)) || len(o.numbers) == 0 {
		return Columns{o.column(name)}
	}
	rows := len(o.numbers) / len(names.texts)
	for k, name := range names.texts {
		cols = append(cols, numberColumn(name, o.numbers[k*rows:][:rows]))
	}
	return cols
}

// column converts a vector or an array.
func (o *rObject) column(name string) Column {
	switch {
	case o != nil && o.unreadable != "":
		return unusableColumn(name, "%s", o.unreadable)
	case o.is("POSIXlt"):
		return unusableColumn(name, "POSIXlt times can't be read: convert them with as.POSIXct")
	case o == nil || !slices.Contains([]int{rLogical, rInteger, rDouble, rString}, o.kind):
		return unusableColumn(name, "%s can't be read: make it numbers, logical values, a factor or text", o.describe())
	}
	var shape []int
	for _, n := range o.attribute("dim").numbers {
		shape = append(shape, int(max(-1, min(n, 1<<40))))
	}
	if shape == nil {
		return o.vector(name)
	}
	if len(shape) > maxAxes || !sizeIs(shape, len(o.numbers)+len(o.texts)) {
		return unusableColumn(name, "its dimensions do not match its length, or are more than %d", maxAxes)
	}
	reordered := *o
	reordered.numbers, reordered.texts = toRowMajor(o.numbers, shape), toRowMajor(o.texts, shape)
	c := reordered.vector(name)
	if c.Err == nil {
		c.Shape = shape
	}
	return c
}

// toRowMajor reorders the elements of a column-major array.
func toRowMajor[T any](x []T, shape []int) []T {
	if len(x) == 0 {
		return x
	}
	out, at := make([]T, len(x)), fortranIndex(shape)
	for i := range out {
		out[i] = x[at(i)]
	}
	return out
}

// vector converts the elements of an object according to its class.
func (o *rObject) vector(name string) (c Column) {
	// haven keeps the value labels and user-defined missing values of SPSS, Stata and SAS in attributes.
	codes, values := o.attribute("labels"), o.attribute("na_values")
	labels := codes.attribute("names").texts
	missing := userMissing{numbers: values.numbers, texts: values.texts, between: o.attribute("na_range").numbers}
	switch {
	case o.kind == rString:
		missing.clearTexts(o.texts)
		return labelledText(name, o.texts, zipped(codes.texts, labels))
	case o.kind == rLogical:
		c = Column{Name: name, Shape: []int{len(o.numbers)}, Bool: make([]bool, len(o.numbers))}
		for i, x := range o.numbers {
			if c.Bool[i] = x != 0; x != x {
				c.gaps = append(c.gaps, i)
			}
		}
	case o.is("factor"):
		return o.factor(name)
	case o.is("Date"):
		return dateColumn(name, o.numbers, 86400, 0)
	case o.is("POSIXct"):
		c = dateColumn(name, o.numbers, 1, 0)
		if zone := o.attribute("tzone").text(); !slices.Contains([]string{"UTC", "Etc/UTC", "GMT"}, zone) {
			c.Note = fmt.Sprintf("column %s of the data: times are in UTC, not in %s", name, cmp.Or(zone, "local time"))
		}
	case o.is("integer64"): // package bit64 stores integers in the bits of doubles
		c = Column{Name: name, Shape: []int{len(o.numbers)}, I64: make([]int64, len(o.numbers))}
		for i, x := range o.numbers {
			if c.I64[i] = int64(math.Float64bits(x)); c.I64[i] == math.MinInt64 {
				c.I64[i], c.gaps = 0, append(c.gaps, i)
			}
		}
	default:
		missing.clearNumbers(o.numbers)
		if c = labelledColumn(name, o.numbers, zipped(codes.numbers, labels)); o.is("difftime") {
			c.Note = fmt.Sprintf("column %s of the data: durations are numbers of %s", name, o.attribute("units").text())
		}
	}
	return c
}

func (o *rObject) factor(name string) Column {
	levels, texts := o.attribute("levels").texts, make([]string, len(o.numbers))
	for i, code := range o.numbers {
		if code < 1 || code > float64(len(levels)) {
			return unusableColumn(name, "row %d has a code that is not a level of the factor", i+1)
		}
		if code == code {
			texts[i] = levels[int(code)-1]
		}
	}
	c := textColumn(name, texts)
	c.addCategories(slices.DeleteFunc(slices.Clone(levels), func(level string) bool { return level == "" }))
	c.Ordinal = o.is("ordered")
	return c
}

// zipped returns a map from keys to the values at the same indices.
func zipped[K comparable](keys []K, values []string) map[K]string {
	out := map[K]string{}
	for i, key := range keys[:min(len(keys), len(values))] {
		out[key] = values[i]
	}
	return out
}
