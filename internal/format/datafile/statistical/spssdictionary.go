package statistical

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"strings"
)

// The dictionary of an SPSS system file (PSPP Developers Guide, "System File Format"): a header, then records that
// describe the variables. A case is a sequence of 8-byte slots, one for a number and one for each 8 bytes of a string.

// spssVariable is a variable, or a segment of a string of more than 255 bytes.
type spssVariable struct {
	short, long []byte // its name of 8 bytes, and its full name if that differs
	slot        int    // the first one
	width       int    // of a string in bytes; 0 for a number
	fullWidth   int    // of a string that continues in the following variables; otherwise 0
	format      int    // the type of its print format
	measure     int    // its measurement level; 0 if unknown
	missing     [][]byte
	ranged      bool // the first two missing values are the ends of a range
	labels      []spssLabel
}

type spssLabel struct{ value, text []byte }

// spssOrdinal is the measurement level of ordered categories.
const spssOrdinal = 2

// spssFile is a system file whose dictionary has been read. The cursor is at the data.
type spssFile struct {
	cursor
	compression int // 0 for none, 1 for bytecode, 2 for bytecode in zlib streams
	weight      int // the weight variable's slot, from 1; 0 for none
	cases       int // negative if unknown
	bias        float64
	sysmis      float64 // the system-missing value
	encoding    string
	slots       int
	variables   []*spssVariable
	bySlot      map[int]*spssVariable
}

const spssHeaderSize = 176

// IsSPSS reports whether data begin like an SPSS file.
func IsSPSS(data []byte) bool {
	return len(data) >= spssHeaderSize && (bytes.HasPrefix(data, []byte("$FL2")) || bytes.HasPrefix(data, []byte("$FL3")))
}

// readSPSSDictionary reads everything before the data.
func readSPSSDictionary(data []byte) *spssFile {
	f := &spssFile{cursor: cursor{rest: data[64:], order: binary.LittleEndian}, sysmis: -math.MaxFloat64,
		bySlot: map[int]*spssVariable{}}
	if layout := f.int32(); layout != 2 && layout != 3 {
		f.order = binary.BigEndian
	}
	f.int32() // slots in a case, which some writers get wrong
	f.compression, f.weight, f.cases, f.bias = f.int32(), f.int32(), f.int32(), f.float64()
	f.take(9 + 8 + 64 + 3) // date, time, file label and padding
	extensions := map[int][]byte{}
	for f.err == nil {
		switch kind := f.int32(); kind {
		case 2:
			f.readVariable()
		case 3:
			f.readValueLabels()
		case 6: // documents
			f.take(80 * f.int32())
		case 7:
			subtype, size, count := f.int32(), f.int32(), f.int32()
			extensions[subtype] = f.take(size * count)
		case 999:
			f.int32()
			f.applyExtensions(extensions)
			return f
		default:
			f.failf("its dictionary has a record of the unknown type %d", kind)
		}
	}
	return f
}

func (f *spssFile) readVariable() {
	width, labelled, missing := f.int32(), f.int32(), f.int32()
	v := &spssVariable{slot: f.slots, width: width, format: f.int32() >> 16 & 0xff, ranged: missing < 0}
	f.int32() // write format
	v.short = bytes.TrimRight(f.take(8), " \x00")
	if labelled != 0 {
		f.take((f.int32() + 3) &^ 3)
	}
	if width < -1 || width > 255 || missing < -3 || missing == -1 || missing > 3 {
		f.failf("variable %d has an invalid description", len(f.variables)+1)
		return
	}
	for range max(missing, -missing) {
		v.missing = append(v.missing, f.take(8))
	}
	if f.slots++; width >= 0 { // -1 continues a string
		f.variables, f.bySlot[v.slot] = append(f.variables, v), v
	}
}

// readValueLabels reads a set of labels, and the record after it, which lists their variables.
func (f *spssFile) readValueLabels() {
	labels := make([]spssLabel, f.holds(f.int32(), 16))
	for i := range labels {
		labels[i].value = f.take(8)
		if n := f.take(1); n != nil {
			labels[i].text = f.take(int(n[0]))
			f.take(7 - int(n[0])%8)
		}
	}
	if f.int32() != 4 {
		f.failf("its value labels belong to no variable")
	}
	for range f.holds(f.int32(), 4) {
		if v := f.bySlot[f.int32()-1]; v != nil {
			v.labels = labels
		}
	}
}

// applyExtensions applies the extension records, by subtype.
func (f *spssFile) applyExtensions(records map[int][]byte) {
	if b := records[3]; len(b) == 32 {
		if page := f.order.Uint32(b[28:]); page > 4 { // smaller codes mean ASCII, whatever the file holds
			f.encoding = strconv.Itoa(int(page))
		}
	}
	if b := records[20]; len(b) > 0 {
		f.encoding = string(b)
	}
	if b := records[4]; len(b) == 24 {
		f.sysmis = math.Float64frombits(f.order.Uint64(b))
	}
	byName := map[string]*spssVariable{}
	for i, v := range f.variables {
		if b, n := records[11], len(f.variables); len(b) == 12*n || len(b) == 8*n {
			v.measure = int(f.order.Uint32(b[i*(len(b)/n):]))
		}
		byName[string(v.short)] = v
	}
	pairs := func(b []byte, apply func(v *spssVariable, value string)) {
		for pair := range strings.SplitSeq(string(b), "\t") {
			if short, value, ok := strings.Cut(strings.Trim(pair, "\x00"), "="); ok && byName[short] != nil {
				apply(byName[short], value)
			}
		}
	}
	pairs(records[14], func(v *spssVariable, width string) { v.fullWidth, _ = strconv.Atoi(width) })
	pairs(records[13], func(v *spssVariable, name string) { v.long = []byte(name) })
	for _, v := range f.variables {
		byName[string(v.long)] = v
	}
	f.readLongStrings(records[21], records[22], byName)
}

// readLongStrings reads the value labels and the missing values of strings of more than 8 bytes.
func (f *spssFile) readLongStrings(labels, missing []byte, byName map[string]*spssVariable) {
	c := &cursor{rest: labels, order: f.order}
	variable := func() *spssVariable {
		if v := byName[string(c.take(c.int32()))]; v != nil && v.width > 0 {
			return v
		}
		return &spssVariable{}
	}
	for len(c.rest) > 0 && c.err == nil {
		v := variable()
		c.int32() // width
		for range c.holds(c.int32(), 8) {
			v.labels = append(v.labels, spssLabel{c.take(c.int32()), c.take(c.int32())})
		}
	}
	for c.rest = missing; len(c.rest) > 0 && c.err == nil; {
		v, n := variable(), c.take(1)
		size := c.int32()
		for i := 0; c.err == nil && i < int(n[0]); i++ {
			if i > 0 && len(c.rest) >= 4 && int(c.order.Uint32(c.rest)) == size {
				c.int32() // PSPP once repeated the size before each value
			}
			v.missing = append(v.missing, c.take(size))
		}
	}
	if c.err != nil {
		f.failf("the labels or missing values of its long strings can't be read")
	}
}
