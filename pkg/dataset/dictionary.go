package dataset

// Selecting elements of an Array, and dictionary encoding: a column of few distinct values is converted by converting
// each of them once.

import (
	"fmt"
	"math"
	"unsafe"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// knownArray returns a data value as an Array, with NaN or "" for missing elements.
func knownArray(name string, x any) (Array, error) {
	switch x := (Data{name: x}).Plain()[name].(type) {
	case *MissingError:
		return x.Known, nil
	case error:
		return Array{}, x
	default:
		a := x.(Array)
		if n := len(a.F64) + len(a.I64) + len(a.Bool) + len(a.Text); n != tensor.NumElements(a.Shape) {
			return Array{}, fmt.Errorf("data %q has %d elements for shape %v", name, n, a.Shape)
		}
		return a, nil
	}
}

// MarkMissing clears keep for the elements that are missing, and reports whether there are any.
func (a Array) MarkMissing(keep []bool) (found bool) {
	for i, x := range a.F64 {
		if x == x {
			continue
		}
		if isLevel := a.Categories != nil && a.Called != nil && a.Called[i] != ""; !isLevel { // even if it is called NaN
			keep[i], found = false, true
		}
	}
	for i, text := range a.Text {
		if text == "" {
			keep[i], found = false, true
		}
	}
	return found
}

// Select returns the elements with the given indices, as a vector. Messages still name their original places.
func (a Array) Select(indices []int) Array {
	a.Shape = []int{len(indices)}
	a.F64, a.I64, a.Bool = gather(a.F64, indices), gather(a.I64, indices), gather(a.Bool, indices)
	a.Text, a.Called = gather(a.Text, indices), gather(a.Called, indices)
	if spelled := a.Spelled; spelled != nil {
		a.Spelled = func() ([]string, error) {
			all, err := spelled()
			return gather(all, indices), err
		}
	}
	original := Array{Place: a.Place}
	a.Place = func(i int) string { return original.place(indices[i]) }
	return a
}

func (a Array) place(i int) string {
	if a.Place == nil {
		return fmt.Sprintf("row %d", i+1)
	}
	return a.Place(i)
}

func gather[T any](x []T, indices []int) []T {
	if x == nil {
		return nil
	}
	out := make([]T, len(indices))
	for i, k := range indices {
		out[i] = x[k]
	}
	return out
}

// cell is an element of an Array in all the forms that its file gives.
type cell struct {
	Text    string `json:"text,omitempty"`
	Called  string `json:"called,omitempty"`
	Spelled string `json:"spelled,omitempty"`
	Float   uint64 `json:"float,omitempty"` // the bits of any number
	Integer int64  `json:"integer,omitempty"`
}

// cell returns element i. spelled is the result of a.Spelled, or nil.
func (a *Array) cell(i int, spelled []string) (c cell) {
	switch {
	case a.Text != nil:
		c.Text = a.Text[i]
	case a.F64 != nil:
		c.Float = math.Float64bits(a.F64[i])
	case a.I64 != nil:
		c.Float, c.Integer = math.Float64bits(float64(a.I64[i])), a.I64[i]
	case a.Bool[i]:
		c.Float, c.Integer = math.Float64bits(1), 1
	}
	if a.Called != nil {
		c.Called = a.Called[i]
	}
	if spelled != nil {
		c.Spelled = spelled[i]
	}
	return c
}

// dictionary is a column as its distinct values, numbered in order of first appearance.
type dictionary struct {
	values Array
	codes  []int32 // by element
}

func dictionaryOf(a Array) (d dictionary, err error) {
	var spelled []string
	size := tensor.NumElements(a.Shape)
	if a.Spelled != nil && a.Text == nil {
		if spelled, err = a.Spelled(); err != nil {
			return d, err
		}
		if len(spelled) != size {
			return d, fmt.Errorf("a column has %d spellings for %d numbers", len(spelled), size)
		}
	}
	var first []int
	switch isPlain := spelled == nil && a.Called == nil; { // maps with plain keys are several times faster
	case isPlain && a.Text != nil:
		// A file's own dictionary gives equal texts the same address.
		address := func(text string) uint64 { return uint64(uintptr(unsafe.Pointer(unsafe.StringData(text)))) }
		first, d.codes = encode(size, func(i int) (string, uint64) { return a.Text[i], address(a.Text[i]) })
	case isPlain && a.I64 != nil:
		first, d.codes = encode(size, func(i int) (int64, uint64) { return a.I64[i], uint64(a.I64[i]) })
	default:
		first, d.codes = encode(size, func(i int) (cell, uint64) {
			c := a.cell(i, spelled)
			return c, c.Float
		})
	}
	a.Spelled = nil
	d.values = a.Select(first)
	if spelled = gather(spelled, first); spelled != nil {
		d.values.Spelled = func() ([]string, error) { return spelled, nil }
	}
	return d, nil
}

// encode numbers the distinct keys of some elements, and returns the first element with each. A key comes with a hint
// that is usually the same for equal keys. It indexes a direct-mapped cache, and affects only the speed.
func encode[K comparable](size int, element func(i int) (key K, hint uint64)) (first []int, codes []int32) {
	const cacheBits = 14
	var cache [1 << cacheBits]int32
	var keys []K
	index := map[K]int32{}
	codes = make([]int32, size)
	for i := range codes {
		key, hint := element(i)
		slot := &cache[(hint*golden)>>(64-cacheBits)]
		if keys == nil || keys[*slot] != key {
			code, ok := index[key]
			if !ok {
				code = int32(len(keys))
				index[key], keys, first = code, append(keys, key), append(first, i)
			}
			*slot = code
		}
		codes[i] = *slot
	}
	return first, codes
}

// golden is 2⁶⁴ divided by the golden ratio, for multiplicative hashing.
const golden = 0x9e3779b97f4a7c15

// expand returns the bytes of the whole column, given the column that its distinct values were converted to. It may
// overwrite the codes.
func (d dictionary) expand(c Column) []byte {
	size, words := c.DType.Size(), c.Array().Bits
	if shared := bytesOf(d.codes); shared != nil && c.DType == tensor.I32 {
		for i, code := range d.codes {
			d.codes[i] = int32(words[code])
		}
		return shared
	}
	out := make([]byte, 0, size*len(d.codes))
	for _, code := range d.codes {
		out = appendElement(out, size, words[code])
	}
	return out
}
