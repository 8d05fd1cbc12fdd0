package parquet

import (
	"errors"
	"fmt"
)

// Type is how values are stored.
type Type int32

// The types, as the format numbers them.
const (
	Boolean Type = iota
	Int32
	Int64
	Int96
	Float
	Double
	ByteArray
	FixedLenByteArray
)

func (t Type) String() string {
	names := []string{"BOOLEAN", "INT32", "INT64", "INT96", "FLOAT", "DOUBLE", "BYTE_ARRAY", "FIXED_LEN_BYTE_ARRAY"}
	if t < 0 || int(t) >= len(names) {
		return fmt.Sprintf("type %d", t)
	}
	return names[t]
}

// size returns the bytes of a value as a page has it; 0 where the type doesn't say it.
func (t Type) size() int { return []int{1, 4, 8, 12, 4, 8, 0, 0}[t] }

// longest is how many bytes a value of FixedLenByteArray may have. Decimals have the most, of 76 digits.
const longest = 32

// Leaf is a column of values.
type Leaf struct {
	Path []string // its name, after those of the groups that it is in
	Type Type
	// Meaning is that of the values: "Int", "String", "Date" and so on; "" for what Type says.
	Meaning        string
	Bits           int   // of Int
	Signed         bool  // likewise
	Length         int   // of a value of FixedLenByteArray, in bytes
	Scale          int   // of Decimal: the digits behind its point
	Second         int64 // in the units of a Timestamp or a Time
	MaxDef, MaxRep int   // levels of a value that is there, and of one in the innermost list
}

// size returns the bytes of a value; 0 of values that are not all alike, or longer than any that can be read.
func (l *Leaf) size() int {
	if l.Type == FixedLenByteArray && l.Length <= longest {
		return max(0, l.Length)
	}
	return l.Type.size()
}

// element is an entry of the schema, which lists a tree's nodes, each before its children.
type element struct {
	leaf       Leaf
	typed      bool
	repetition int64 // 0: required, 1: optional, 2: repeated
	children   int64
}

// meanings are logical types by their field in the union LogicalType.
var meanings = map[int]string{
	1: "String", 2: "Map", 3: "List", 4: "Enum", 5: "Decimal", 6: "Date", 7: "Time", 8: "Timestamp", 10: "Int", 11: "Null", 12: "JSON", 13: "BSON",
	14: "UUID", 15: "Float16", 16: "Variant", 17: "Geometry", 18: "Geography",
}

// converted are the meanings that older files have, by number; those from firstInt on are integers.
var converted = []string{
	"String", "Map", "Map", "List", "Enum", "Decimal", "Date", "Time", "Time", "Timestamp", "Timestamp", "Int", "Int", "Int", "Int", "Int", "Int",
	"Int", "Int", "JSON", "BSON", "Interval",
}

const (
	firstTime = 7 // milliseconds and microseconds of a Time, then of a Timestamp
	lastTime  = 10

	firstInt = 11 // 8, 16, 32 and 64 bits without a sign, then with one
	lastInt  = 18
)

func (d *decoder) element() (e element) {
	var name string
	old := int64(-1)
	d.structure(func(id int, k kind) bool {
		switch id {
		case 1:
			e.leaf.Type, e.typed = Type(d.int()), true
		case 2:
			e.leaf.Length = int(d.int())
		case 3:
			e.repetition = d.int()
		case 4:
			name = d.text()
		case 5:
			e.children = d.int()
		case 6:
			old = d.int()
		case 7:
			e.leaf.Scale = int(d.int())
		case 10:
			d.meaning(&e.leaf)
		default:
			return false
		}
		return true
	})
	e.leaf.Path = []string{name}
	if e.leaf.Meaning == "" && old >= 0 && old < int64(len(converted)) {
		e.leaf.Meaning = converted[old]
		if old >= firstTime && old <= lastTime {
			e.leaf.Second = []int64{1e3, 1e6}[(old-firstTime)%2]
		}
		if old >= firstInt && old <= lastInt {
			e.leaf.Bits, e.leaf.Signed = 8<<((old-firstInt)%4), old >= firstInt+4
		}
	}
	return e
}

// meaning reads a LogicalType.
func (d *decoder) meaning(l *Leaf) {
	d.structure(func(id int, _ kind) bool {
		l.Meaning = meanings[id]
		if l.Meaning == "" {
			l.Meaning = fmt.Sprintf("logical type %d", id)
		}
		switch l.Meaning {
		case "Int":
			d.integer(l)
		case "Time", "Timestamp":
			d.time(l)
		case "Decimal":
			d.decimal(l)
		default:
			return false
		}
		return true
	})
}

// integer reads an IntType.
func (d *decoder) integer(l *Leaf) {
	d.structure(func(id int, k kind) bool {
		switch id {
		case 1:
			l.Bits = int(d.byte())
		case 2:
			l.Signed = k == kindTrue
		default:
			return false
		}
		return true
	})
}

// decimal reads a DecimalType.
func (d *decoder) decimal(l *Leaf) {
	d.structure(func(id int, _ kind) bool {
		if id == 1 {
			l.Scale = int(d.int())
		}
		return id == 1
	})
}

// time reads a TimeType or a TimestampType, which have the same fields.
func (d *decoder) time(l *Leaf) {
	d.structure(func(id int, _ kind) bool {
		if id != 2 {
			return false
		}
		d.structure(func(unit int, _ kind) bool { // of the union TimeUnit
			l.Second = map[int]int64{1: 1e3, 2: 1e6, 3: 1e9}[unit]
			return false
		})
		return true
	})
}

// leaves returns the columns of a schema, which begins with its root.
func leaves(schema []element) ([]Leaf, error) {
	if len(schema) == 0 {
		return nil, errors.New("it has no schema")
	}
	var out []Leaf
	next := 1
	var walk func(parent Leaf, children int64, depth int) error
	walk = func(parent Leaf, children int64, depth int) error {
		for ; children > 0; children-- {
			if next >= len(schema) || depth > maxDepth {
				return errors.New("its schema is no tree")
			}
			e := schema[next]
			next++
			l := e.leaf
			l.Path = append(parent.Path[:len(parent.Path):len(parent.Path)], l.Path...)
			l.MaxDef, l.MaxRep = parent.MaxDef, parent.MaxRep
			if e.repetition > 0 {
				l.MaxDef++
			}
			if e.repetition == 2 {
				l.MaxRep++
			}
			if e.children > 0 || !e.typed {
				if err := walk(l, e.children, depth+1); err != nil {
					return err
				}
				continue
			}
			if l.Type < Boolean || l.Type > FixedLenByteArray {
				return fmt.Errorf("column %s has the unknown %s", l.Path[0], l.Type)
			}
			out = append(out, l)
		}
		return nil
	}
	return out, walk(Leaf{}, schema[0].children, 0)
}
