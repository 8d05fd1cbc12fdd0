package syntax

import (
	"cmp"
	"slices"
	"strings"
)

// Kind is what an element of a container is, or a value that is none.
type Kind uint8

// The kinds of types. Void is what functions without a result return, Text what print takes.
const (
	Unknown Kind = iota
	Void
	Text
	Int
	Real
	Complex
	Vector
	RowVector
	Matrix
	ComplexVector
	ComplexRowVector
	ComplexMatrix
	Tuple
	Callable // a function of the user's, as an argument
)

var kindNames = map[Kind]string{
	Unknown: "unknown", Void: "void", Text: "string", Int: "int", Real: "real", Complex: "complex", Vector: "vector", RowVector: "row_vector", Matrix: "matrix",
	ComplexVector: "complex_vector", ComplexRowVector: "complex_row_vector", ComplexMatrix: "complex_matrix", Tuple: "tuple", Callable: "function",
}

// String returns the kind as programs write it.
func (k Kind) String() string { return kindNames[k] }

// Axes returns the number of dimensions of an element: 1 for a vector, 2 for a matrix.
func (k Kind) Axes() int {
	switch k {
	case Vector, RowVector, ComplexVector, ComplexRowVector:
		return 1
	case Matrix, ComplexMatrix:
		return 2
	}
	return 0
}

// Type is the type of a value, without sizes.
type Type struct {
	Kind  Kind
	Depth int    // dimensions of the array that it is; 0: none
	Parts []Type // of a tuple
}

// Of returns the type of a kind that is no array.
func Of(k Kind) Type { return Type{Kind: k} }

// ArrayOf returns the type of arrays of t.
func ArrayOf(t Type, depth int) Type {
	t.Depth += depth
	return t
}

// Axes returns the number of dimensions of a value, those of vectors and matrices counted.
func (t Type) Axes() int { return t.Depth + t.Kind.Axes() }

// Scalar reports whether t is a single number.
func (t Type) Scalar() bool { return t.Depth == 0 && (t.Kind == Int || t.Kind == Real) }

// complexOf has the kinds of complex numbers by those of their parts.
var complexOf = map[Kind]Kind{Real: Complex, Vector: ComplexVector, RowVector: ComplexRowVector, Matrix: ComplexMatrix}

// IsComplex reports whether the elements are complex numbers.
func (t Type) IsComplex() bool {
	return t.Kind == Complex || t.Kind >= ComplexVector && t.Kind <= ComplexMatrix
}

// Complex returns t with complex numbers in the place of others.
func (t Type) Complex() Type {
	if t.Kind == Int {
		t.Kind = Real
	}
	t.Kind = cmp.Or(complexOf[t.Kind], t.Kind)
	return t
}

// Real returns t with real numbers in the place of complex ones.
func (t Type) Real() Type {
	if !t.IsComplex() {
		return t
	}
	for part, whole := range complexOf {
		if t.Kind == whole {
			t.Kind = part
		}
	}
	return t
}

// Split returns the types of what a value is kept as, nil for one that is kept whole: the parts of a tuple, or the real and the imaginary ones of complex numbers.
// Those of an array are arrays.
func (t Type) Split() (parts []Type) {
	if t.IsComplex() {
		return []Type{t.Real(), t.Real()}
	}
	for _, p := range t.Parts {
		parts = append(parts, ArrayOf(p, t.Depth))
	}
	return parts
}

// Is reports whether t is of a kind, and no array.
func (t Type) Is(k Kind) bool { return t.Depth == 0 && t.Kind == k }

// Equal reports whether two types are the same.
func (t Type) Equal(u Type) bool {
	return t.Kind == u.Kind && t.Depth == u.Depth && slices.EqualFunc(t.Parts, u.Parts, Type.Equal)
}

// Fits reports whether a value of type t can stand where one of type want is asked for: whole numbers stand for real ones and these for complex ones, also in containers.
func (t Type) Fits(want Type) bool {
	if t.Depth != want.Depth {
		return false
	}
	if t.Kind == Tuple && want.Kind == Tuple {
		return slices.EqualFunc(t.Parts, want.Parts, Type.Fits)
	}
	return t.Kind == want.Kind || t.Kind == Int && want.Kind == Real || t.Complex().Kind == want.Kind
}

// String returns the type as programs write it: array[,] vector.
func (t Type) String() string {
	out := t.Kind.String()
	if t.Kind == Tuple {
		parts := make([]string, len(t.Parts))
		for i, p := range t.Parts {
			parts[i] = p.String()
		}
		out = "tuple(" + strings.Join(parts, ", ") + ")"
	}
	if t.Depth > 0 {
		out = "array[" + strings.Repeat(",", t.Depth-1) + "] " + out
	}
	return out
}
