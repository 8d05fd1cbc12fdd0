package statistical

import (
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// R's serialization format, versions 2 and 3 (R Internals, section 1.8, and src/main/serialize.c). Code and
// environments are parsed only to get past them: nothing is evaluated.

// The types of R objects, and the pseudo-types that only serialization uses.
const (
	rSymbol, rPairlist, rClosure, rEnvironment, rPromise, rCall = 1, 2, 3, 4, 5, 6
	rSpecial, rBuiltin, rChar, rLogical                         = 7, 8, 9, 10
	rInteger, rDouble, rComplex, rString, rDots                 = 13, 14, 15, 16, 17
	rList, rExpression, rBytecode, rPointer, rWeakRef           = 19, 20, 21, 22, 23
	rRaw, rS4                                                   = 24, 25

	rAltrep, rAttrPairlist, rAttrCall, rBaseEnv, rEmptyEnv = 238, 239, 240, 241, 242
	rCodeRef, rCodeDef                                     = 243, 244
	rPersistent, rPackage, rNamespace, rBaseNamespace      = 247, 248, 249, 250
	rNull, rReference                                      = 254, 255
)

// The bits of an object's flags, above its type.
const (
	rHasAttributes = 1 << 9
	rHasTag        = 1 << 10
	rLatin1        = 1 << 14
	rUTF8          = 1 << 15
)

// MaxRDepth limits how deeply objects may nest, and with it the stack.
const MaxRDepth = 5000

// rObject is an R object. NULL is nil.
type rObject struct {
	kind       int
	numbers    []float64  // of a logical, integer or double vector; NA is NaN
	texts      []string   // of a character vector, with "" for NA; a symbol's name; the tags of a pairlist
	items      []*rObject // of a list or pairlist
	attributes *rObject   // a pairlist
	unreadable string     // why it has no elements, if it is an unsupported ALTREP vector
}

// rReader reads serialized objects.
type rReader struct {
	cursor
	native     *textDecoder
	room       *limit.Allowance
	references []*rObject
	depth      int
}

// enter accounts for an object and its nesting. If it returns true, the caller must decrement depth.
func (r *rReader) enter() bool {
	const objectSize = 128
	if r.depth >= MaxRDepth {
		r.failf("its objects are nested more than %d deep", MaxRDepth)
	}
	if r.reserve(objectSize); r.err != nil {
		return false
	}
	r.depth++
	return true
}

func (r *rReader) reserve(size int) {
	if err := r.room.Take(size); err != nil && r.err == nil {
		r.err = limit.Overrun{Err: err}
	}
}

func (r *rReader) object() *rObject { return r.objectWith(r.int32()) }

// objectWith reads the object whose flags have been read.
func (r *rReader) objectWith(flags int) *rObject {
	if !r.enter() {
		return nil
	}
	defer func() { r.depth-- }()
	o := &rObject{kind: flags & 0xff}
	switch kind := o.kind; {
	case kind == rReference:
		return r.reference(flags >> 8)
	case kind == rBaseEnv, kind == rEmptyEnv, kind >= rBaseNamespace: // NULL and other singletons
		return nil
	case kind == rSymbol:
		o.texts, r.references = []string{r.char(r.int32())}, append(r.references, o)
	case kind == rPersistent, kind == rPackage, kind == rNamespace:
		r.int32()
		o.texts, r.references = r.strings(), append(r.references, o)
	case kind == rEnvironment:
		r.int32() // locked
		r.references = append(r.references, o)
		r.skip(4) // enclosure, frame, hash table and attributes
	case isRCell(kind):
		r.cells(o, flags)
	case kind == rAltrep:
		class, state := r.object(), r.object()
		o = r.altrep(class, state)
		o.attributes = r.object()
	case kind == rChar:
		o.texts = []string{r.char(flags)}
	default:
		if r.contents(o); flags&rHasAttributes != 0 {
			o.attributes = r.object()
		}
	}
	return o
}

func (r *rReader) skip(objects int) {
	for range objects {
		r.object()
	}
}

// reference returns an earlier symbol or environment, by its index from 1. Index 0 means that the index follows.
func (r *rReader) reference(index int) *rObject {
	if index == 0 {
		index = r.int32()
	}
	if index < 1 || index > len(r.references) {
		r.failf("it refers to an object that it does not have")
		return nil
	}
	if o := r.references[index-1]; o.kind == rSymbol {
		return o
	}
	return &rObject{kind: rEnvironment}
}

func isRCell(kind int) bool {
	return kind == rPairlist || kind == rCall || kind == rClosure || kind == rPromise || kind == rDots
}

// cells reads a linked list in a loop, since it may be longer than objects may be deep. A tail that is not a list
// becomes the last item.
func (r *rReader) cells(o *rObject, flags int) {
	for ; isRCell(flags&0xff) && r.err == nil; flags = r.int32() {
		if flags&rHasAttributes != 0 {
			r.object()
		}
		tag := ""
		if flags&rHasTag != 0 {
			tag = r.object().text()
		}
		o.texts, o.items = append(o.texts, tag), append(o.items, r.object())
	}
	if tail := r.objectWith(flags); tail != nil {
		o.texts, o.items = append(o.texts, ""), append(o.items, tail)
	}
}

// length reads the length of a vector whose elements take at least size bytes each.
func (r *rReader) length(size int) int {
	n := r.int32()
	if n == -1 {
		n = r.int32()<<32 | int(uint32(r.int32()))
	}
	n = r.holds(n, size)
	r.reserve(n * min(2*size, 16))
	return r.holds(n, size)
}

// contents reads what stands between an object's flags and its attributes.
func (r *rReader) contents(o *rObject) {
	switch o.kind {
	case rLogical, rInteger:
		o.numbers = make([]float64, r.length(4))
		for i := range o.numbers {
			if o.numbers[i] = float64(r.int32()); o.numbers[i] == math.MinInt32 {
				o.numbers[i] = math.NaN()
			}
		}
	case rDouble:
		o.numbers = make([]float64, r.length(8))
		for i := range o.numbers {
			o.numbers[i] = r.float64()
		}
	case rString:
		o.texts = r.strings()
	case rList, rExpression:
		o.items = make([]*rObject, r.length(4))
		for i := range o.items {
			o.items[i] = r.object()
		}
	case rComplex:
		r.take(16 * r.length(16))
	case rRaw, rSpecial, rBuiltin:
		r.take(r.length(1))
	case rPointer:
		r.references = append(r.references, o)
		r.skip(2)
	case rWeakRef:
		r.references = append(r.references, o)
	case rBytecode:
		r.int32() // the number of shared cells
		r.skipBytecode()
	case rS4:
	default:
		r.failf("it has an object of the unknown type %d", o.kind)
	}
}

func (r *rReader) strings() []string {
	out := make([]string, r.length(8))
	for i := range out {
		out[i] = r.char(r.int32())
	}
	return out
}

// char reads a string whose flags have been read. NA is "".
func (r *rReader) char(flags int) string {
	if flags&0xff != rChar {
		r.failf("expected a string, found an object of type %d", flags&0xff)
	}
	n := r.int32()
	switch {
	case n == -1:
		return ""
	case flags&rUTF8 != 0:
		return strings.ToValidUTF8(string(r.take(n)), "\ufffd")
	case flags&rLatin1 != 0:
		return (&textDecoder{page: "1252"}).decode(r.take(n))
	}
	return r.native.decode(r.take(n))
}

// skipBytecode skips a compiled function's instructions and constants.
func (r *rReader) skipBytecode() {
	if !r.enter() {
		return
	}
	r.object()
	for range r.holds(r.int32(), 4) {
		if kind := r.int32(); kind == rBytecode {
			r.skipBytecode()
		} else {
			r.skipCode(kind)
		}
	}
	r.depth--
}

// skipCode skips a constant of a compiled function. Calls have their own encoding there, which shares cells.
func (r *rReader) skipCode(kind int) {
	if !r.enter() {
		return
	}
	defer func() { r.depth-- }()
	for ; r.err == nil; kind = r.int32() {
		switch kind {
		case rCodeRef:
			r.int32()
			return
		case rCodeDef:
			r.int32()
			kind = r.int32()
		case rCall, rPairlist, rAttrCall, rAttrPairlist:
		default:
			r.object()
			return
		}
		if kind == rAttrCall || kind == rAttrPairlist {
			r.object()
		}
		r.object() // tag
		r.skipCode(r.int32())
	}
}

// altrep expands the compact vectors of base R (src/main/altclasses.c): sequences such as 1:n, numbers whose conversion
// to strings is deferred, and wrappers that record whether a vector is sorted.
func (r *rReader) altrep(class, state *rObject) *rObject {
	name, inner := class.item(0).text(), state.item(0)
	switch {
	case (name == "compact_intseq" || name == "compact_realseq") && state != nil && len(state.numbers) == 3:
		n, from, by := state.numbers[0], state.numbers[1], state.numbers[2]
		if !(n >= 0 && n < 1<<40) || r.room.Take(8*int(n)) != nil { // no error, since the object may not be wanted
			return &rObject{unreadable: "the sequence is too long to be read"}
		}
		o := &rObject{kind: rDouble, numbers: make([]float64, int(n))}
		for i := range o.numbers {
			o.numbers[i] = from + float64(float64(i)*by)
		}
		return o
	case name == "deferred_string" && inner != nil:
		if r.room.Take(32*len(inner.numbers)) != nil || inner.unreadable != "" {
			return &rObject{unreadable: "the vector is too long to be read"}
		}
		o := &rObject{kind: rString, texts: make([]string, len(inner.numbers))}
		for i, x := range inner.numbers {
			if x == x { // as.character gives 15 significant digits
				x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'e', 14, 64), 64)
				o.texts[i] = strconv.FormatFloat(x, 'f', -1, 64)
			}
		}
		return o
	case strings.HasPrefix(name, "wrap_") && inner != nil:
		wrapped := *inner
		return &wrapped
	}
	return &rObject{unreadable: "only R can read the ALTREP class " + column.Quote(name) + ": save the data with version = 2"}
}

// item returns element i of a list, or nil.
func (o *rObject) item(i int) *rObject {
	if o == nil || i < 0 || i >= len(o.items) {
		return nil
	}
	return o.items[i]
}

// text returns a symbol's name or the first string of a vector, or "".
func (o *rObject) text() string {
	if o == nil || len(o.texts) == 0 {
		return ""
	}
	return o.texts[0]
}
