package library

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// A signature gives the argument and result types of a function, in a short form of Stan's notation: "matrix, vector ->
// vector; matrix, matrix -> matrix". Arrays are written []int and [,]int. These pseudo-types stand for several types:
//
//	each   a scalar or any container of scalars; all containers in a call have the same type. As a result it is
//	       that type with real elements; "whole" has int elements, and "same" has if all arguments do
//	list   a vector, a row vector or an array of scalars; "some" is a list or a scalar
//	ints   an int or an array of ints
//	line   a vector or a row vector; "lines" is a line or an array of them
//	[*]    an array of any rank, including 0; as a result, an array of the same rank
//	T      any type, the same throughout the signature; as a result, also that of the first "line" or "list"
type signature struct {
	args   []string
	result string
}

// signatures parses a list of signatures separated by semicolons.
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

// binding holds what the pseudo-types of a signature stand for in one call.
type binding struct {
	any   syntax.Type // T
	each  syntax.Type // the container type among the "each" arguments, or else a scalar
	depth int         // of [*]
	reals bool        // some "each" argument is real
}

// match returns the result type, and whether the arguments match the signature.
func (s signature) match(args []syntax.Type) (syntax.Type, bool) {
	if len(args) != len(s.args) {
		return syntax.Type{}, false
	}
	b := binding{each: syntax.Of(syntax.Int)}
	for i, a := range args {
		if !b.match(s.args[i], a) {
			return syntax.Type{}, false
		}
	}
	return b.typeOf(s.result), true
}

const anyDepth = "[*]"

// cutArrayDims splits a type such as [,]int into its array rank and its element type.
func cutArrayDims(text string) (depth int, rest string) {
	if !strings.HasPrefix(text, "[") {
		return 0, text
	}
	i := strings.IndexByte(text, ']')
	return i, text[i+1:]
}

func numeric(t syntax.Type) bool {
	return slices.Contains([]syntax.Kind{syntax.Int, syntax.Real, syntax.Vector, syntax.RowVector, syntax.Matrix}, t.Kind)
}

func (b *binding) match(want string, t syntax.Type) bool {
	line := t.Kind == syntax.Vector || t.Kind == syntax.RowVector
	number := t.Kind == syntax.Int || t.Kind == syntax.Real
	if b.any.Kind == syntax.Unknown && (want == "line" || want == "list") {
		b.any = t
	}
	switch want {
	case "each":
		return b.matchEach(t)
	case "list":
		return t.ArrayRank == 0 && line || t.ArrayRank == 1 && number
	case "some":
		return t.ArrayRank == 0 && (line || number) || t.ArrayRank == 1 && number
	case "ints":
		return t.Kind == syntax.Int && t.ArrayRank <= 1
	case "line":
		return t.ArrayRank == 0 && line
	case "lines":
		return t.ArrayRank <= 1 && line
	}
	if element, ok := strings.CutPrefix(want, anyDepth); ok {
		b.depth, t.ArrayRank, want = t.ArrayRank, 0, element
	}
	depth, element := cutArrayDims(want)
	if element != "T" {
		w, ok := parseType(want)
		return ok && t.PromotesTo(w)
	}
	if t.ArrayRank < depth {
		return false
	}
	t.ArrayRank -= depth
	switch {
	case b.any.Kind == syntax.Unknown || b.any.PromotesTo(t):
		b.any = t
	case !t.PromotesTo(b.any):
		return false
	}
	return true
}

func (b *binding) matchEach(t syntax.Type) bool {
	if !numeric(t) {
		return false
	}
	b.reals = b.reals || t.Kind != syntax.Int
	switch {
	case t.IsScalar():
		return true
	case b.each.IsScalar():
		b.each = t
		return true
	case t.PromotesTo(b.each), t.Kind == syntax.Int && t.ArrayRank == b.each.Rank(): // arrays of ints also pair with vectors and matrices
		return true
	case b.each.PromotesTo(t), b.each.Kind == syntax.Int && b.each.ArrayRank == t.Rank():
		b.each = t
		return true
	}
	return false
}

// parseType parses a type that contains no pseudo-types.
func parseType(text string) (syntax.Type, bool) {
	depth, element := cutArrayDims(text)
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
	depth, element := cutArrayDims(result)
	if element == "T" {
		return syntax.ArrayOf(b.any, depth)
	}
	if parts, ok := strings.CutPrefix(element, "tuple "); ok {
		t := syntax.Type{Kind: syntax.Tuple}
		for p := range strings.FieldsSeq(parts) {
			part, _ := parseType(p)
			t.Parts = append(t.Parts, part)
		}
		return t
	}
	t, _ := parseType(result)
	return t
}

// readable formats a signature's arguments for error messages.
func (s signature) readable() string {
	words := map[string]string{
		"each": "numbers", "list": "vector", "some": "numbers", "ints": "ints", "line": "vector", "lines": "vectors", "T": "anything",
	}
	out := make([]string, len(s.args))
	for i, a := range s.args {
		a = strings.TrimPrefix(a, anyDepth)
		depth, element := cutArrayDims(a)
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
