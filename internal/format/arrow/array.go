package arrow

import (
	"encoding/binary"
	"errors"
	"math"
)

// IsNull reports whether an element is missing.
func (a *Array) IsNull(i int) bool {
	return a.Valid != nil && a.Valid[i>>3]>>(i&7)&1 == 0 || a.Type.Kind == Null
}

// Bool returns an element of a column of truth values.
func (a *Array) Bool(i int) bool { return a.Values[i>>3]>>(i&7)&1 != 0 }

// Float returns an element of a column of floating-point numbers.
func (a *Array) Float(i int) float64 {
	switch size := a.Type.Bits / 8; size {
	case 8:
		return math.Float64frombits(binary.LittleEndian.Uint64(a.Values[8*i:]))
	case 4:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(a.Values[4*i:])))
	}
	return Half(binary.LittleEndian.Uint16(a.Values[2*i:]))
}

// Half returns the number that 16 bits stand for.
func Half(half uint16) float64 {
	sign, exponent, fraction := 1-2*float64(half>>15), int(half>>10&31), float64(half&1023) // IEEE 754, section 3.4: 1, 5 and 10 bits
	switch {
	case exponent == 31 && fraction > 0:
		return math.NaN()
	case exponent == 31:
		return math.Inf(int(sign))
	case exponent == 0:
		return sign * math.Ldexp(fraction, -24)
	}
	return sign * math.Ldexp(1024+fraction, exponent-25)
}

// Integer returns an element of a column of integers, or the index of an element in a dictionary. Unsigned ones of 64 bits that are too
// large come back negative.
func (a *Array) Integer(i int) int64 {
	t := a.Type
	if t.Indices != nil {
		t = t.Indices
	}
	size := t.Bits / 8
	return integer(a.Values[i*size:(i+1)*size], t.Unsigned)
}

// Fixed returns the bytes of an element of a type whose elements have one size.
func (a *Array) Fixed(i int) []byte {
	size := a.Type.Bits / 8
	return a.Values[i*size : (i+1)*size]
}

// offsetSize returns the bytes that each offset of lists, text or bytes has; 0 of other types, and of dictionaries' columns.
func (a *Array) offsetSize() int {
	switch {
	case a.Type.Indices != nil:
		return 0
	case a.Type.Kind == LargeBinary, a.Type.Kind == LargeText, a.Type.Kind == LargeList:
		return 8
	case a.Type.Kind == Binary, a.Type.Kind == Text, a.Type.Kind == List:
		return 4
	}
	return 0
}

var errRange = errors.New("damaged: an element leads out of the file")

// span returns where an element of lists, text or bytes begins and ends, among so many.
func (a *Array) span(i, all int) (from, to int, err error) {
	size := a.offsetSize()
	x, y := integer(a.Offsets[i*size:(i+1)*size], false), integer(a.Offsets[(i+1)*size:(i+2)*size], false)
	if x < 0 || x > y || y > int64(all) {
		return 0, 0, errRange
	}
	return int(x), int(y), nil
}

// List returns which elements of its child the i-th list of a column has.
func (a *Array) List(i int) (from, to int, err error) {
	if a.Type.Kind == FixedList {
		return i * a.Type.Size, (i + 1) * a.Type.Size, nil
	}
	return a.span(i, a.Children[0].Len)
}

// Text returns an element of a column of text.
func (a *Array) Text(i int) (string, error) {
	switch {
	case a.Type.Indices != nil:
		k := a.Integer(i)
		if k < 0 || k >= int64(len(a.Words)) {
			return "", errRange
		}
		return a.Words[k], nil
	case a.Type.Kind == TextView:
		return a.view(i)
	}
	from, to, err := a.span(i, len(a.Values))
	return string(a.Values[from:to]), err
}

// view returns an element of a column of views: 4 bytes with its length, then its text if that has at most 12 bytes, else the first four, the
// number of a buffer and where it is there.
func (a *Array) view(i int) (string, error) {
	v := a.Values[16*i : 16*(i+1)]
	n := u32(v, 0)
	if n <= 12 {
		return string(v[4 : 4+n]), nil
	}
	buffer, from := u32(v, 8), u32(v, 12)
	if buffer >= len(a.more) || from > len(a.more[buffer])-n {
		return "", errRange
	}
	return string(a.more[buffer][from : from+n]), nil
}
