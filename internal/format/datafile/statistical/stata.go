package statistical

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/charset"
)

// Stata's .dta files (help dta). Releases 113 to 115 are plain structures, and 117 to 119 wrap the same sections in
// tags. Observations are stored row by row.

// IsStata reports whether data begin as a Stata file does.
func IsStata(data []byte) bool {
	if bytes.HasPrefix(data, []byte("<stata_dta>")) {
		return true
	}
	return len(data) > 3 && data[0] >= 113 && data[0] <= 115 && (data[1] == 1 || data[1] == 2) && data[2] == 1 &&
		data[3] == 0
}

// stata reads a Stata file. After the first error it reads nothing more.
type stata struct {
	data    []byte
	pos     int
	order   binary.ByteOrder
	version int
	rows    int
	err     error

	types          []int
	names, formats []string
	labelled       []string                      // each variable's value label name, or ""
	labels         map[string]map[float64]string // the value label tables by name
}

// Variable types in release 117 and later. The type of a fixed-length string is its length.
const (
	stataDouble = 65526 + iota
	stataFloat
	stataLong
	stataInt
	stataByte
	stataStrL = 32768
)

// stataMaxLong is the largest value of the type long. Those above it are missing values.
const stataMaxLong = 2147483620

// ParseStata reads a .dta file.
func ParseStata(path string, data []byte) (column.Columns, error) {
	if !IsStata(data) {
		return nil, fmt.Errorf("%s: not a Stata file of version 8 or later", path)
	}
	s := &stata{data: data}
	if data[0] == '<' {
		s.tagged()
	} else {
		s.plain()
	}
	width := 0
	for _, t := range s.types {
		if s.err == nil && stataSize(t) == 0 { // the file's size would not limit the number of rows
			s.err = errors.New("a variable has a width of 0 bytes")
		}
		width += stataSize(t)
	}
	if s.err == nil && (s.rows < 0 || width > 0 && s.rows > (len(data)-s.pos)/width) {
		s.err = errors.New("the file is truncated")
	}
	if s.err != nil {
		return nil, fmt.Errorf("%s: damaged Stata file: %w", path, s.err)
	}
	body := data[s.pos:]
	s.readLabels(s.rows * width)
	cols := make(column.Columns, len(s.types))
	at := 0
	for k, t := range s.types {
		cols[k] = s.column(k, func(row int) []byte { return body[row*width+at:][:stataSize(t)] })
		at += stataSize(t)
	}
	cols = distinct(cols)
	cols.ErrorsIn(path)
	return cols, nil
}

// take returns the next n bytes.
func (s *stata) take(n int) []byte {
	if s.err == nil && (n < 0 || n > len(s.data)-s.pos) {
		s.err = errors.New("the header is truncated")
	}
	if s.err != nil {
		return make([]byte, max(0, min(n, 8)))
	}
	s.pos += n
	return s.data[s.pos-n : s.pos]
}

// texts returns the next n NUL-terminated strings of size bytes each.
func (s *stata) texts(n, size int) []string {
	all := s.take(n * size)
	out := make([]string, n)
	for i := range out {
		if s.err == nil {
			text, _, _ := bytes.Cut(all[i*size:(i+1)*size], []byte{0})
			out[i] = string(charset.Decode(text))
		}
	}
	return out
}

// plain reads the header of releases 113 to 115.
func (s *stata) plain() {
	first := s.take(4)
	s.version, s.order = int(first[0]), binary.LittleEndian
	if first[1] == 1 {
		s.order = binary.BigEndian
	}
	n := int(s.order.Uint16(s.take(2)))
	s.rows = int(int32(s.order.Uint32(s.take(4))))
	s.take(81 + 18) // dataset label and time stamp
	for _, t := range s.take(n) {
		if t >= 251 { // byte, int, long, float, double
			s.types = append(s.types, stataByte-int(t-251))
		} else {
			s.types = append(s.types, int(t))
		}
	}
	if s.err != nil {
		return
	}
	s.names = s.texts(n, 33)
	s.take(2 * (n + 1)) // sortlist
	format := 49
	if s.version == 113 {
		format = 12
	}
	s.formats = s.texts(n, format)
	s.labelled = s.texts(n, 33)
	s.take(81 * n) // variable labels
	for s.err == nil {
		kind, size := s.take(1)[0], s.take(4)
		length := int(int32(s.order.Uint32(size)))
		if kind == 0 && length == 0 {
			return
		}
		s.take(length)
	}
}

// tagged reads the header of releases 117 to 119.
func (s *stata) tagged() {
	s.order = binary.LittleEndian
	s.tag("<stata_dta><header><release>")
	for _, digit := range s.take(3) {
		s.version = 10*s.version + int(digit-'0')
	}
	if s.err == nil && (s.version < 117 || s.version > 119) {
		s.err = fmt.Errorf("the version %d can't be read: save it as one of Stata 13 to 18", s.version)
	}
	s.tag("</release><byteorder>")
	if string(s.take(3)) == "MSF" {
		s.order = binary.BigEndian
	}
	s.tag("</byteorder><K>")
	n := 0
	if s.version == 119 {
		n = int(s.order.Uint32(s.take(4)))
	} else {
		n = int(s.order.Uint16(s.take(2)))
	}
	s.tag("</K><N>")
	name, format := 129, 57
	if s.version == 117 {
		name, format = 33, 49
		s.rows = int(s.order.Uint32(s.take(4)))
	} else {
		s.rows = int(s.order.Uint64(s.take(8)))
	}
	s.sections(n, name, format)
}

// sections reads the descriptors of n variables, whose names and formats have the given sizes, and seeks to the data.
func (s *stata) sections(n, name, format int) {
	at := bytes.Index(s.data, []byte("</header><map>"))
	if at < 0 {
		s.err = errors.New("the header is truncated")
		return
	}
	s.pos = at
	s.tag("</header><map>")
	places := s.take(14 * 8)
	if s.err != nil {
		return
	}
	section := func(i int, tag string) {
		place := s.order.Uint64(places[8*i:])
		if place > uint64(len(s.data)) {
			s.err = errors.New("the file is truncated")
			return
		}
		s.pos = int(place)
		s.tag(tag)
	}
	section(2, "<variable_types>")
	types := s.take(2 * n)
	if s.err != nil {
		return
	}
	for i := range n {
		s.types = append(s.types, int(s.order.Uint16(types[2*i:])))
	}
	section(3, "<varnames>")
	s.names = s.texts(n, name)
	section(5, "<formats>")
	s.formats = s.texts(n, format)
	section(6, "<value_label_names>")
	s.labelled = s.texts(n, name)
	section(9, "<data>")
}

func (s *stata) tag(tag string) {
	if got := s.take(len(tag)); s.err == nil && string(got) != tag {
		s.err = fmt.Errorf("%s is missing or misplaced", tag)
	}
}

func stataSize(t int) int {
	switch t {
	case stataDouble, stataStrL:
		return 8
	case stataFloat, stataLong:
		return 4
	case stataInt:
		return 2
	case stataByte:
		return 1
	}
	return t
}

// column returns variable k. The largest values of each type encode missing values.
func (s *stata) column(k int, cell func(row int) []byte) column.Column {
	c := column.Column{Name: s.names[k], Shape: []int{s.rows}}
	t := s.types[k]
	var missing []int // rows
	for row := range s.rows {
		b := cell(row)
		gone := false
		switch t {
		case stataDouble:
			x := math.Float64frombits(s.order.Uint64(b))
			gone = x >= 0x1p1023
			c.F64 = append(c.F64, x)
		case stataFloat:
			x := math.Float32frombits(s.order.Uint32(b))
			gone = x >= 0x1p127
			c.F64 = append(c.F64, float64(x))
		case stataLong:
			x := int32(s.order.Uint32(b))
			gone = x > stataMaxLong
			c.I64 = append(c.I64, int64(x))
		case stataInt:
			x := int16(s.order.Uint16(b))
			gone = x > 32740
			c.I64 = append(c.I64, int64(x))
		case stataByte:
			x := int8(b[0])
			gone = x > 100
			c.I64 = append(c.I64, int64(x))
		case stataStrL:
			c.Unusable(fmt.Errorf("column %s: long strings (strL) can't be read: make them numbers, or leave the column out", c.Name))
			return c
		default:
			text, _, _ := bytes.Cut(b, []byte{0})
			gone = len(text) == 0
			c.Strings = append(c.Strings, string(charset.Decode(text)))
		}
		if gone {
			missing = append(missing, row)
		}
	}
	c.PlaceInFile = column.RowPlace(c.Name, c.Shape, 0)
	if s.label(&c, k, missing); len(missing) > 0 {
		c.MarkMissing(missing, fmt.Errorf("column %s: row %d is missing, %s", c.Name, missing[0]+1,
			column.MissingOf(len(missing), s.rows)))
	} else if s.rows == 0 {
		c.F64 = []float64{}
	}
	return c
}
