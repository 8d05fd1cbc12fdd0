package jsondata

import (
	"bytes"
	"strconv"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// Stan writes a tuple as an object, {"1": 3, "2": [1, 2]}, and an array of tuples as an array of such objects. Each
// slot becomes a column: t.1 and t.2.

// maxScalarSlots limits the size of a tuple of scalars. A longer one is a pandas column whose index starts at 1.
const maxScalarSlots = 8

// tuple adds a column for each slot of the value text, already read as c, if it is a tuple.
func (p *jsonParser) tuple(c column.Column, text []byte) {
	if first := bytes.TrimLeft(text, "[ \t\r\n"); !bytes.HasPrefix(first, []byte("{")) ||
		!bytes.HasPrefix(bytes.TrimLeft(first[1:], " \t\r\n"), []byte(`"1"`)) {
		return
	}
	var parts []*bytes.Buffer
	if own := (&jsonParser{data: text}); !own.parts(&parts) || c.Err == nil && len(parts) > maxScalarSlots {
		return
	}
	for i, part := range parts {
		own, name := &jsonParser{path: p.path, begin: p.begin, data: part.Bytes(), lines: c.Line - 1},
			c.Name+"."+strconv.Itoa(i+1)
		if _, there := p.begin[name]; !there && own.namedValue(name, c.Line) == nil {
			p.begin[name], p.cols = c.Line, append(p.cols, own.cols...)
		}
	}
}

// parts splits nested arrays of objects into one JSON text per slot, with the same nesting. It reports whether all
// objects have the members "1", "2" and so on.
func (p *jsonParser) parts(out *[]*bytes.Buffer) bool {
	const most = 1000
	var before []byte // brackets and commas since the last object
	for c := p.peek(); c != 0; c = p.peek() {
		if c != '{' {
			before = append(before, c)
			p.pos++
			continue
		}
		first, n := *out == nil, 0
		err := p.members(func() error {
			name, err := p.name()
			if n++; err != nil || name != strconv.Itoa(n) || n > most || !first && n > len(*out) {
				return p.fail("no tuple")
			}
			if first {
				*out = append(*out, &bytes.Buffer{})
			}
			start := p.pos
			err = p.skip(0)
			(*out)[n-1].Write(before)
			(*out)[n-1].Write(p.data[start:p.pos])
			return err
		})
		if before = nil; err != nil || n != len(*out) {
			return false
		}
	}
	for _, part := range *out {
		part.Write(before)
	}
	return true
}
