package hdf5

import (
	"encoding/binary"
	"fmt"
)

// Types of header messages (section IV.A.2).
const (
	dataspaceMessage = 0x01
	linkInfoMessage  = 0x02
	datatypeMessage  = 0x03
	fillMessage      = 0x05
	linkMessage      = 0x06
	layoutMessage    = 0x08
	groupInfoMessage = 0x0a
	attributeMessage = 0x0c
)

// messages accumulates the messages of an object header.
type messages struct {
	*layout
	b []byte
}

func (m *messages) add(kind byte, data []byte) {
	m.b = append(binary.LittleEndian.AppendUint16(append(m.b, kind), uint16(len(data))), 0)
	m.b = append(m.b, data...)
}

// header returns the object header (section IV.A.1.b): version 2, with a four-byte chunk size.
func (m *messages) header() []byte {
	out := append([]byte("OHDR"), 2, 2)
	out = binary.LittleEndian.AppendUint32(out, uint32(len(m.b)))
	out = append(out, m.b...)
	return binary.LittleEndian.AppendUint32(out, checksum(out))
}

// links adds a group's link messages with their creation order, which netCDF requires.
func (m *messages) links(g *Group) {
	n := len(g.Arrays) + len(g.Groups)
	info := binary.LittleEndian.AppendUint64([]byte{0, 1}, uint64(n))
	info = binary.LittleEndian.AppendUint64(info, undefined)
	m.add(linkInfoMessage, binary.LittleEndian.AppendUint64(info, undefined))
	m.add(groupInfoMessage, []byte{0, 0})
	order := uint64(0)
	link := func(name string, object any) {
		const hasOrder, hasCharacters, lengthOf4 = 1 << 2, 1 << 4, 2
		data := binary.LittleEndian.AppendUint64([]byte{1, hasOrder | hasCharacters | lengthOf4}, order)
		data = binary.LittleEndian.AppendUint32(append(data, utf8), uint32(len(name)))
		m.add(linkMessage, binary.LittleEndian.AppendUint64(append(data, name...), m.address[object]))
		order++
	}
	for _, a := range g.Arrays {
		link(a.Name, a)
	}
	for _, inner := range g.Groups {
		link(inner.Name, inner)
	}
}

const utf8 = 1

func (m *messages) array(a *Array) {
	m.add(dataspaceMessage, dataspace(a.Shape))
	m.add(datatypeMessage, a.Type.datatype())
	m.add(fillMessage, []byte{2, 2, 2, 0}) // no fill value: all elements are written
	data := []byte{3, 1}                   // contiguous layout
	address := m.address[dataOf{a}]
	if a.bytes() == 0 {
		address = undefined
	}
	data = binary.LittleEndian.AppendUint64(data, address)
	m.add(layoutMessage, binary.LittleEndian.AppendUint64(data, uint64(a.bytes())))
	if a.Scale { // HDF5 Dimension Scale Specification, 3
		m.fixed("CLASS", "DIMENSION_SCALE")
		m.fixed("NAME", a.Name)
	}
	if len(a.Dims) > 0 {
		var list []byte
		for _, scale := range a.Dims {
			list = append(list, m.refer(binary.LittleEndian.AppendUint64(nil, m.address[scale]), 1)...)
		}
		const objectReference = 7
		m.attributeOf("DIMENSION_LIST", sequence(0, datatype(objectReference, 0, 8)), dataspace([]int{len(a.Dims)}), list)
	}
	for _, attribute := range a.Attributes {
		m.attribute(attribute)
	}
}

// attribute adds a user attribute.
func (m *messages) attribute(a Attribute) {
	switch x := a.Value.(type) {
	case string:
		m.attributeOf(a.Name, Text.datatype(), dataspace(nil), m.refer([]byte(x), len(x)))
	case int64:
		m.attributeOf(a.Name, I64.datatype(), dataspace(nil), binary.LittleEndian.AppendUint64(nil, uint64(x)))
	default:
		panic(fmt.Sprintf("hdf5: an attribute of type %T", x))
	}
}

// fixed adds an attribute with a fixed-length, NUL-terminated string.
func (m *messages) fixed(name, text string) {
	const class = 3
	m.attributeOf(name, datatype(class, 0, len(text)+1), dataspace(nil), append([]byte(text), 0))
}

func (m *messages) attributeOf(name string, datatype, dataspace, data []byte) {
	out := []byte{3, 0}
	for _, n := range []int{len(name) + 1, len(datatype), len(dataspace)} {
		out = binary.LittleEndian.AppendUint16(out, uint16(n))
	}
	out = append(append(append(out, utf8), name...), 0)
	m.add(attributeMessage, append(append(append(out, datatype...), dataspace...), data...))
}

// dataspace encodes a shape (section IV.A.2.b, version 2). Without dimensions it is scalar.
func dataspace(shape []int) []byte {
	out := []byte{2, byte(len(shape)), 0, byte(min(1, len(shape)))}
	for _, n := range shape {
		out = binary.LittleEndian.AppendUint64(out, uint64(n))
	}
	return out
}

// datatype encodes a type (section IV.A.2.d, version 1).
func datatype(class byte, bits uint32, size int, properties ...byte) []byte {
	out := []byte{1<<4 | class, byte(bits), byte(bits >> 8), byte(bits >> 16)}
	return append(binary.LittleEndian.AppendUint32(out, uint32(size)), properties...)
}

// sequence encodes a variable-length sequence or string type, given its base type.
func sequence(bits uint32, of []byte) []byte {
	const class = 9
	return datatype(class, bits, reference, of...)
}

func (t Type) datatype() []byte {
	whole := func(signed uint32) []byte {
		const sign = 3
		return datatype(0, signed<<sign, t.size(), 0, 0, byte(8*t.size()), 0)
	}
	switch t {
	case F64: // IEEE 754: sign at bit 63, an 11-bit exponent at bit 52
		return datatype(1, 63<<8|0x20, 8, 0, 0, 64, 0, 52, 11, 0, 52, 0xff, 0x03, 0, 0)
	case F32:
		return datatype(1, 31<<8|0x20, 4, 0, 0, 32, 0, 23, 8, 0, 23, 127, 0, 0, 0)
	case U64, U32:
		return whole(0)
	case Text:
		const text = 1
		return sequence(text|utf8<<8, datatype(0, 0, 1, 0, 0, 8, 0))
	}
	return whole(1)
}
