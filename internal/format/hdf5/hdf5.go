// Package hdf5 writes the subset of HDF5 that netCDF-4 uses: groups of contiguous datasets whose dimensions are
// dimension scales. The file is laid out in one pass and then streamed, so no dataset has to be in memory. Section
// numbers refer to the HDF5 File Format Specification, version 3.0.
package hdf5

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Group holds datasets and other groups.
type Group struct {
	Name       string
	Attributes []Attribute
	Arrays     []*Array
	Groups     []*Group
}

// Array is a dataset of numbers or strings, in row-major order.
type Array struct {
	Name       string
	Type       Type
	Shape      []int
	Dims       []*Array // the dimension scale of each axis; none for a scale
	Scale      bool     // it is the dimension scale of the dimension with its name
	Attributes []Attribute
	Texts      []string                // the elements of the type Text
	Write      func(w io.Writer) error // for other types: writes all elements, little-endian
}

// Attribute is a named string or int64.
type Attribute struct {
	Name  string
	Value any
}

// Type is the datatype of a dataset's elements.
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

// size returns the size of an element in bytes.
func (t Type) size() int { return []int{8, 4, 8, 8, 4, 4, 1, reference}[t] }

// reference is the size of a variable-length element: its length, then the address and index of its global heap ID
// (section IV.B).
const reference = 4 + 8 + 4

func (a *Array) bytes() int64 {
	n := int64(a.Type.size())
	for _, k := range a.Shape {
		n *= int64(k)
	}
	return n
}

// undefined is the undefined address.
const undefined = ^uint64(0)

// superblock is the size of the superblock (section II.A, version 2).
const superblock = 48

// Write writes a file with the given root group.
func Write(w io.Writer, root *Group) error {
	l := &layout{address: map[any]uint64{}}
	l.encode(root) // computes the sizes, which do not depend on addresses
	end := l.assignAddresses()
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

// padding returns the number of bytes that align a size to a multiple of eight.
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

// layout holds the objects of a file and their addresses.
type layout struct {
	address map[any]uint64 // of headers by *Group or *Array, of data by dataOf, and of heaps by index
	objects []any          // *Group or *Array, in the order of headers
	headers [][]byte
	heaps   []*heap
	arrays  []*Array
	texts   [][]byte // the heap references of each string dataset
}

// dataOf is the key of a dataset's raw data.
type dataOf struct{ *Array }

// assignAddresses lays everything out in sequence and returns the end-of-file address.
func (l *layout) assignAddresses() uint64 {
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

// encode rebuilds the object headers and heaps with the addresses known so far.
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
