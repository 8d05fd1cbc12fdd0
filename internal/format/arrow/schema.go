package arrow

import (
	"fmt"
	"strings"
)

// Kind is what a type is, as the format numbers its types.
type Kind uint8

// The kinds of types.
const (
	None Kind = iota
	Null
	Int
	Float
	Binary
	Text
	Bool
	Decimal
	Date
	Time
	Timestamp
	Interval
	List
	Struct
	Union
	FixedBinary
	FixedList
	Map
	Duration
	LargeBinary
	LargeText
	LargeList
	RunEnds
	BinaryView
	TextView
	ListView
	LargeListView
)

var kindNames = [...]string{
	"none", "null", "int", "float", "binary", "text", "bool", "decimal", "date", "time", "timestamp", "interval", "list", "struct", "union",
	"fixed_size_binary", "fixed_size_list", "map", "duration", "large_binary", "large_text", "large_list", "run_end_encoded",
	"binary_view", "text_view", "list_view", "large_list_view",
}

// String returns the kind's name.
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("type %d", uint8(k))
}

// Type is the type of a column, or of the elements of lists.
type Type struct {
	Kind     Kind
	Bits     int     // that an element takes; 0 of kinds that have no fixed number of them
	Unsigned bool    // of Int
	Second   int64   // of Timestamp, Date, Time and Duration: the units in a second; 0 of a Date in days
	Zone     string  // of Timestamp: where people read it on the clock; its numbers are of UTC then. "" for a time of no known place
	Scale    int     // of Decimal: numbers are 10^Scale times as large
	Size     int     // of FixedList: its elements
	Fields   []Field // what lists and structures are of
	Indices  *Type   // of a dictionary's column: of the numbers that it has in the place of values of this type
	Ordered  bool    // of a dictionary's column: its values are ordered categories

	dictionary int64 // its number
	dense      bool  // of Union
}

// String returns the type's name.
func (t *Type) String() string {
	name := t.Kind.String()
	switch {
	case t.Indices != nil:
		return "dictionary of " + strings.TrimSuffix(name, "_view")
	case t.Kind == Int && t.Unsigned:
		return fmt.Sprint("u", name, t.Bits)
	case t.Kind == Int || t.Kind == Float:
		return fmt.Sprint(name, t.Bits)
	}
	return name
}

// IsText reports whether Array.Text has the elements of a type, if they are no indices.
func (t *Type) IsText() bool { return t.Kind == Text || t.Kind == LargeText || t.Kind == TextView }

// Elem returns the type of a list's elements.
func (t *Type) Elem() *Type { return &t.Fields[0].Type }

// ListOf returns the type of lists of one length.
func ListOf(size int, elem Type) Type {
	return Type{Kind: FixedList, Size: size, Fields: []Field{{Name: "item", Type: elem}}}
}

// LargeListOf returns the type of lists of any length.
func LargeListOf(elem Type) Type {
	return Type{Kind: LargeList, Fields: []Field{{Name: "item", Type: elem}}}
}

// Field is a column's name and type.
type Field struct {
	Name string
	Type Type
	Meta Metadata
}

// Metadata are texts with names, in the order of the file.
type Metadata [][2]string

// Get returns the text of a name.
func (m Metadata) Get(name string) (text string, ok bool) {
	for _, pair := range m {
		if pair[0] == name {
			return pair[1], true
		}
	}
	return "", false
}

// Schema describes the columns of a file.
type Schema struct {
	Fields []Field
	Meta   Metadata

	big bool // numbers are big-endian
}

// Array is a column of a batch, or the elements of its lists.
type Array struct {
	Type     *Type
	Len      int
	Nulls    int      // how many elements are missing
	Valid    []byte   // a bit an element, 0 of those that are missing; nil if none is
	Offsets  []byte   // of text, bytes and lists: where each begins and the last one ends; little-endian, of 8 bytes in large ones, else of 4
	Values   []byte   // little-endian; of Bool a bit an element, the first in the lowest place; of text all bytes; of a dictionary's column its indices
	Children []Array  // the elements of all lists
	Words    []string // of a dictionary's column of text: what indices stand for; Entry has that of other types

	more    [][]byte // of a view: where long texts lie
	entries []Array  // of a dictionary's column that is not of text: what indices stand for, one after another
}

// Batch is some rows of a file.
type Batch struct {
	Rows    int
	Columns []Array
}
