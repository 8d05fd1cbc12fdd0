package library

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// A signature says what a function takes and returns, in a short form of Stan's own: "matrix, vector -> vector; matrix, matrix -> matrix". Arrays are []int
// and [,]int. These words stand for several types:
//
//	each   a number, or any container of numbers. All of a call's that are containers have one type, and so has a result "each", with real elements, or
//	       "same", whose elements are ints where all arguments' are
//	list   a vector, a row vector, or an array of numbers; "some" is that or a number
//	ints   an int, or an array of them
//	line   a vector or a row vector; "lines" is that or an array of them
//	[*]    arrays of any depth, 0 too; as a result of that depth
//	T      any type, the same one wherever T stands; as a result also that of the first "line" or "list"
type signature struct {
	args   []string
	result string
}

// signatures reads alternatives.
func signatures(text string) []signature {
	var out []signature
	for s := range strings.SplitSeq(text, ";") {
		args, result, _ := strings.Cut(s, "->")
		sig := signature{result: strings.TrimSpace(result)}
		for a := range strings.SplitSeq(args, ", ") {
			if a = strings.TrimSpace(a); a != "" {
				sig.args = append(sig.args, a)
			}
		}
		out = append(out, sig)
	}
	return out
}

// binding is what the words of a signature stand for in a call.
type binding struct {
	any   syntax.Type // T
	each  syntax.Type // the container among "each", else a number
	depth int         // of [*]
	reals bool        // one of them is real
}

// result returns the type of a call, if its arguments fit.
func (s signature) call(args []syntax.Type) (syntax.Type, bool) {
	if len(args) != len(s.args) {
		return syntax.Type{}, false
	}
	b := binding{each: syntax.Of(syntax.Int)}
	for i, a := range args {
		if !b.takes(s.args[i], a) {
			return syntax.Type{}, false
		}
	}
	return b.typeOf(s.result), true
}

const anyDepth = "[*]"

// arrays returns the dimensions that a type begins with, as in [,]int.
func arrays(text string) (depth int, rest string) {
	if !strings.HasPrefix(text, "[") {
		return 0, text
	}
	i := strings.IndexByte(text, ']')
	return i, text[i+1:]
}

func numeric(t syntax.Type) bool {
	return slices.Contains([]syntax.Kind{syntax.Int, syntax.Real, syntax.Vector, syntax.RowVector, syntax.Matrix}, t.Kind)
}

func (b *binding) takes(want string, t syntax.Type) bool {
	line := t.Kind == syntax.Vector || t.Kind == syntax.RowVector
	number := t.Kind == syntax.Int || t.Kind == syntax.Real
	if b.any.Kind == syntax.Unknown && (want == "line" || want == "list") {
		b.any = t
	}
	switch want {
	case "each":
		return b.takesEach(t)
	case "list":
		return t.Depth == 0 && line || t.Depth == 1 && number
	case "some":
		return t.Depth == 0 && (line || number) || t.Depth == 1 && number
	case "ints":
		return t.Kind == syntax.Int && t.Depth <= 1
	case "line":
		return t.Depth == 0 && line
	case "lines":
		return t.Depth <= 1 && line
	}
	if element, ok := strings.CutPrefix(want, anyDepth); ok {
		b.depth, t.Depth, want = t.Depth, 0, element
	}
	depth, element := arrays(want)
	if element != "T" {
		w, ok := plain(want)
		return ok && t.Fits(w)
	}
	if t.Depth < depth {
		return false
	}
	t.Depth -= depth
	switch {
	case b.any.Kind == syntax.Unknown || b.any.Fits(t):
		b.any = t
	case !t.Fits(b.any):
		return false
	}
	return true
}

func (b *binding) takesEach(t syntax.Type) bool {
	if !numeric(t) {
		return false
	}
	b.reals = b.reals || t.Kind != syntax.Int
	switch {
	case t.Scalar():
		return true
	case b.each.Scalar():
		b.each = t
		return true
	case t.Fits(b.each), t.Kind == syntax.Int && t.Depth == b.each.Axes(): // ints go with the elements of vectors, too
		return true
	case b.each.Fits(t), b.each.Kind == syntax.Int && b.each.Depth == t.Axes():
		b.each = t
		return true
	}
	return false
}

// plain returns the type that is written without words for several.
func plain(text string) (syntax.Type, bool) {
	depth, element := arrays(text)
	for _, k := range []syntax.Kind{syntax.Int, syntax.Real, syntax.Vector, syntax.RowVector, syntax.Matrix, syntax.Void, syntax.Complex, syntax.ComplexVector, syntax.ComplexMatrix} {
		if k.String() == element {
			return syntax.ArrayOf(syntax.Of(k), depth), true
		}
	}
	return syntax.Type{}, false
}

func (b *binding) typeOf(result string) syntax.Type {
	switch result {
	case "complex each":
		return b.each.Complex()
	case "each", "same", "whole":
		t := b.each
		if t.Kind == syntax.Int && (result == "each" || result == "same" && b.reals) {
			t.Kind = syntax.Real
		}
		if result == "whole" && t.Kind == syntax.Real {
			t.Kind = syntax.Int
		}
		return t
	}
	if element, ok := strings.CutPrefix(result, anyDepth); ok {
		return syntax.ArrayOf(b.typeOf(element), b.depth)
	}
	depth, element := arrays(result)
	if element == "T" {
		return syntax.ArrayOf(b.any, depth)
	}
	if parts, ok := strings.CutPrefix(element, "tuple "); ok {
		t := syntax.Type{Kind: syntax.Tuple}
		for p := range strings.FieldsSeq(parts) {
			part, _ := plain(p)
			t.Parts = append(t.Parts, part)
		}
		return t
	}
	t, _ := plain(result)
	return t
}

// readable writes a signature's arguments as people read them.
func (s signature) readable() string {
	words := map[string]string{
		"each": "numbers", "list": "vector", "some": "numbers", "ints": "ints", "line": "vector", "lines": "vectors", "T": "anything",
	}
	out := make([]string, len(s.args))
	for i, a := range s.args {
		a = strings.TrimPrefix(a, anyDepth)
		depth, element := arrays(a)
		if out[i] = words[element]; out[i] == "" {
			out[i] = element
		}
		if depth > 0 {
			out[i] = a[:depth+1] + " " + out[i]
			out[i] = "array" + out[i]
		}
	}
	return "(" + strings.Join(out, ", ") + ")"
}
