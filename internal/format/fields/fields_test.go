package fields_test

import (
	"bytes"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/fields"
)

type value struct {
	A  uint8
	B  uint32
	C  uint64
	D  int64
	E  int
	F  float64
	G  []float64
	H  bool
	I  [3]byte
	J  []byte
	K  string
	Ls []uint32
}

func (v *value) code(c *fields.Coder) {
	c.U8(&v.A)
	c.U32(&v.B)
	c.U64(&v.C)
	c.I64(&v.D)
	c.Int(&v.E)
	c.F64(&v.F)
	c.Floats(&v.G, 2)
	c.Bool(&v.H)
	c.Fixed(v.I[:])
	c.Bytes(&v.J, 4)
	c.Text(&v.K, 4)
	fields.List(c, &v.Ls, 2, c.U32)
}

// TestCoder: what is written is read again, little-endian; each shorter piece of it, and a longer one, is an error and never a panic.
func TestCoder(t *testing.T) {
	v := value{1, 2, 3, -4, 5, math.Inf(-1), []float64{0.5, -2}, true, [3]byte{7, 8, 9}, []byte{1}, "ä", []uint32{10, 11}}
	w := fields.Writer([]byte("head"))
	v.code(w)
	b := w.Out[4:]
	if want := []byte{1, 2, 0, 0, 0, 3}; !bytes.HasPrefix(b, want) {
		t.Errorf("begins with % x, want % x", b[:6], want)
	}
	var got value
	r := fields.Reader(b)
	got.code(r)
	if err := r.End("a value"); err != nil || !reflect.DeepEqual(got, v) {
		t.Errorf("read %+v, %v, want %+v", got, err, v)
	}
	for n := range b {
		var short value
		r := fields.Reader(b[:n])
		short.code(r)
		if err := r.End("a value"); err == nil || !strings.Contains(err.Error(), "a value is damaged") {
			t.Fatalf("%d bytes of %d: %v", n, len(b), err)
		}
	}
	r = fields.Reader(append(bytes.Clone(b), 0))
	got.code(r)
	if err := r.End("a value"); err == nil || !strings.Contains(err.Error(), "1 bytes follow") {
		t.Errorf("a byte too many: %v", err)
	}
}

// TestLimits: lengths that were not sent, or are beyond the limit, ask for no memory.
func TestLimits(t *testing.T) {
	huge := []byte{255, 255, 255, 255, 1}
	var b []byte
	var list []uint32
	var floats []float64
	for name, read := range map[string]func(c *fields.Coder){
		"bytes":  func(c *fields.Coder) { c.Bytes(&b, 1<<40) },
		"limit":  func(c *fields.Coder) { c.Bytes(&b, 3) },
		"list":   func(c *fields.Coder) { fields.List(c, &list, 1<<40, c.U32) },
		"floats": func(c *fields.Coder) { c.Floats(&floats, math.MaxInt/4) },
		"truth":  func(c *fields.Coder) { c.Bool(new(bool)) },
	} {
		c := fields.Reader(huge)
		read(c)
		if c.Err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
