// Package hdf5 writes HDF5 files as netCDF-4 has them: groups of arrays, whose dimensions are arrays, too. Sections are those of the HDF5 File Format
// Specification, version 3.0.
package hdf5

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Group has arrays and other groups.
type Group struct {
	Name       string
	Attributes []Attribute
	Arrays     []*Array
	Groups     []*Group
}

// Array is an array of numbers in row-major order, or of texts.
type Array struct {
	Name       string
	Type       Type
	Shape      []int
	Dims       []*Array // the scale of each dimension; none of a scale
	Scale      bool     // it is one of a dimension that has its name
	Attributes []Attribute
	Texts      []string                // of the type Text
	Write      func(w io.Writer) error // of others: writes as many bytes as the array has, little-endian
}

// Attribute has a text or an int64.
type Attribute struct {
	Name  string
	Value any
}

// Type is that of an array's elements.
type Type int

// The types.
const (
	F64 Type = iota
	F32
	I64
	U64
	I32
	U32
	I8
	Text
)

// size returns how many bytes an element has in an array.
func (t Type) size() int { return []int{8, 4, 8, 8, 4, 4, 1, reference}[t] }

// reference is the size of what stands for a text, or a list, in a heap: its length, the heap's address, its number there (section IV.B).
const reference = 4 + 8 + 4

func (a *Array) bytes() int64 {
	n := int64(a.Type.size())
	for _, k := range a.Shape {
		n *= int64(k)
	}
	return n
}

// undefined is the address of what isn't there.
const undefined = ^uint64(0)

// superblock is the size of what a file begins with (section II.A, version 2).
const superblock = 48

// Write writes a file whose root has the contents of a group.
func Write(w io.Writer, root *Group) error {
	l := &layout{address: map[any]uint64{}}
	l.encode(root) // for the sizes, which need no addresses
	end := l.place()
	l.encode(root)
	b := append([]byte("\x89HDF\r\n\x1a\n"), 2, 8, 8, 0)
	for _, x := range []uint64{0, undefined, end, l.address[root]} {
		b = binary.LittleEndian.AppendUint64(b, x)
	}
	b = binary.LittleEndian.AppendUint32(b, checksum(b))
	for _, h := range l.headers {
		b = append(b, h...)
	}
	for _, h := range l.heaps {
		b = append(b, h.bytes()...)
	}
	if _, err := w.Write(b); err != nil {
		return fmt.Errorf("hdf5: %w", err)
	}
	for i, a := range l.arrays {
		counted := &counter{w: w}
		write := a.Write
		if a.Type == Text {
			write = func(w io.Writer) error { _, err := w.Write(l.texts[i]); return err }
		}
		if a.bytes() > 0 {
			if err := write(counted); err != nil {
				return err
			}
		}
		if counted.n != a.bytes() {
			return fmt.Errorf("hdf5: %s has %d bytes, and %d were written", a.Name, a.bytes(), counted.n)
		}
		if _, err := w.Write(make([]byte, padding(a.bytes()))); err != nil {
			return fmt.Errorf("hdf5: %w", err)
		}
	}
	return nil
}

// padding is how many bytes follow so many for the next ones to be at a multiple of eight.
func padding(n int64) int64 { return (8 - n%8) % 8 }

type counter struct {
	w io.Writer
	n int64
}

func (c *counter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.n += int64(n)
	if err != nil {
		err = errors.Join(errors.New("hdf5"), err)
	}
	return n, err
}

// layout is what a file has, and where.
type layout struct {
	address map[any]uint64 // of headers by *Group and *Array, of data by dataOf, and of heaps by number
	objects []any          // *Group or *Array, in the order of headers
	headers [][]byte
	heaps   []*heap
	arrays  []*Array
	texts   [][]byte // what stands for the texts of each array
}

// dataOf is the key of an array's elements.
type dataOf struct{ *Array }

// place gives everything an address, one after another, and returns where the file ends.
func (l *layout) place() uint64 {
	at := uint64(superblock)
	for i, object := range l.objects {
		l.address[object] = at
		at += uint64(len(l.headers[i]))
	}
	for i, h := range l.heaps {
		l.address[i] = at
		at += uint64(len(h.bytes()))
	}
	for _, a := range l.arrays {
		l.address[dataOf{a}] = at
		at += uint64(a.bytes() + padding(a.bytes()))
	}
	return at
}

// encode makes the headers and heaps anew, with the addresses that are known.
func (l *layout) encode(root *Group) {
	l.objects, l.headers, l.heaps, l.arrays, l.texts = nil, nil, nil, nil, nil
	l.group(root)
}

func (l *layout) group(g *Group) {
	m := messages{layout: l}
	m.links(g)
	for _, a := range g.Attributes {
		m.attribute(a)
	}
	l.objects, l.headers = append(l.objects, g), append(l.headers, m.header())
	for _, a := range g.Arrays {
		l.array(a)
	}
	for _, inner := range g.Groups {
		l.group(inner)
	}
}

func (l *layout) array(a *Array) {
	m := messages{layout: l}
	m.array(a)
	var texts []byte
	for _, text := range a.Texts {
		texts = append(texts, l.refer([]byte(text), len(text))...)
	}
	l.objects, l.headers = append(l.objects, a), append(l.headers, m.header())
	l.arrays, l.texts = append(l.arrays, a), append(l.texts, texts)
}
