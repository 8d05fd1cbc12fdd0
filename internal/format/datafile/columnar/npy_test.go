package columnar

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"
)

// TestNPYElements checks that a file's own bytes are returned only if they are the wanted array.
func TestNPYElements(t *testing.T) {
	const start, aligned = 10, 128 // of the header, and of the elements
	body, _ := binary.Append(nil, binary.LittleEndian, []float64{1, 2, 3, 4, 5, 6})
	file := func(descr, fortran, shape string, offset int, body []byte) []byte {
		header := fmt.Sprintf("{'descr': '%s', 'fortran_order': %s, 'shape': %s, }", descr, fortran, shape)
		b := append([]byte(NPYMagic), 1, 0, byte(offset-start), 0)
		return append(fmt.Appendf(b, "%-*s", offset-start, header), body...)
	}
	shape := []int{2, 3}
	if got := NPYElements(file("<f8", "False", "(2, 3)", aligned, body), "<f8", shape); !bytes.Equal(got, body) {
		t.Errorf("elements %v, want %v", got, body)
	}
	for name, data := range map[string][]byte{
		"big-endian":    file(">f8", "False", "(2, 3)", aligned, body),
		"integers":      file("<i8", "False", "(2, 3)", aligned, body),
		"column-major":  file("<f8", "True", "(2, 3)", aligned, body),
		"another shape": file("<f8", "False", "(3, 2)", aligned, body),
		"misaligned":    file("<f8", "False", "(2, 3)", aligned+4, body),
		"truncated":     file("<f8", "False", "(2, 3)", aligned, body[8:]),
		"too long":      file("<f8", "False", "(2, 3)", aligned, append(body, 0)),
		"no header":     body,
	} {
		if got := NPYElements(data, "<f8", shape); got != nil {
			t.Errorf("%s: %d bytes, want none", name, len(got))
		}
	}
}
