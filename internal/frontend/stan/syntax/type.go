package syntax

import (
	"cmp"
	"slices"
	"strings"
)

// Kind is the element type of an array, or the type of a value that is not an array.
type Kind uint8

// The kinds of types. Void is the result of a function that returns nothing, and StringKind the type of a string
// literal.
const (
	Unknown Kind = iota
	Void
	StringKind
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
	Callable // a user-defined function passed as an argument
)

var kindNames = map[Kind]string{
	Unknown: "unknown", Void: "void", StringKind: "string", Int: "int", Real: "real", Complex: "complex", Vector: "vector", RowVector: "row_vector", Matrix: "matrix",
	ComplexVector: "complex_vector", ComplexRowVector: "complex_row_vector", ComplexMatrix: "complex_matrix", Tuple: "tuple", Callable: "function",
}

// String returns the kind's keyword.
func (k Kind) String() string { return kindNames[k] }

// Rank returns the number of dimensions of the kind: 1 for a vector, 2 for a matrix.
func (k Kind) Rank() int {
	switch k {
	case Vector, RowVector, ComplexVector, ComplexRowVector:
		return 1
	case Matrix, ComplexMatrix:
		return 2
	}
	return 0
}

// Type is an unsized type.
type Type struct {
	Kind      Kind
	ArrayRank int    // number of array dimensions; 0 if it is not an array
	Parts     []Type // of a tuple
}

// Of returns the non-array type of a kind.
func Of(k Kind) Type { return Type{Kind: k} }

// ArrayOf returns t with depth more array dimensions.
func ArrayOf(t Type, depth int) Type {
	t.ArrayRank += depth
	return t
}

// Rank returns the total number of dimensions, including those of a vector or matrix.
func (t Type) Rank() int { return t.ArrayRank + t.Kind.Rank() }

// IsScalar reports whether t is int or real.
func (t Type) IsScalar() bool { return t.ArrayRank == 0 && (t.Kind == Int || t.Kind == Real) }

// complexOf maps each real kind to its complex counterpart.
var complexOf = map[Kind]Kind{Real: Complex, Vector: ComplexVector, RowVector: ComplexRowVector, Matrix: ComplexMatrix}

// IsComplex reports whether the elements are complex numbers.
func (t Type) IsComplex() bool {
	return t.Kind == Complex || t.Kind >= ComplexVector && t.Kind <= ComplexMatrix
}

// Complex returns the complex counterpart of t.
func (t Type) Complex() Type {
	if t.Kind == Int {
		t.Kind = Real
	}
	t.Kind = cmp.Or(complexOf[t.Kind], t.Kind)
	return t
}

// Real returns the real counterpart of a complex type, and any other type unchanged.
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

// PartTypes returns the types of the parts in which a value is stored: the elements of a tuple, or the real and
// imaginary parts of a complex value. The parts of an array are arrays. It returns nil for other types.
func (t Type) PartTypes() (parts []Type) {
	if t.IsComplex() {
		return []Type{t.Real(), t.Real()}
	}
	for _, p := range t.Parts {
		parts = append(parts, ArrayOf(p, t.ArrayRank))
	}
	return parts
}

// Is reports whether t has kind k and is not an array.
func (t Type) Is(k Kind) bool { return t.ArrayRank == 0 && t.Kind == k }

// Equal reports whether two types are the same.
func (t Type) Equal(u Type) bool {
	return t.Kind == u.Kind && t.ArrayRank == u.ArrayRank && slices.EqualFunc(t.Parts, u.Parts, Type.Equal)
}

// PromotesTo reports whether a value of type t can be used where type want is expected. Stan promotes int to real and
// real to complex, also inside containers.
func (t Type) PromotesTo(want Type) bool {
	if t.ArrayRank != want.ArrayRank {
		return false
	}
	if t.Kind == Tuple && want.Kind == Tuple {
		return slices.EqualFunc(t.Parts, want.Parts, Type.PromotesTo)
	}
	return t.Kind == want.Kind || t.Kind == Int && want.Kind == Real || t.Complex().Kind == want.Kind
}

// String returns the type in Stan's syntax: array[,] vector.
func (t Type) String() string {
	out := t.Kind.String()
	if t.Kind == Tuple {
		parts := make([]string, len(t.Parts))
		for i, p := range t.Parts {
			parts[i] = p.String()
		}
		out = "tuple(" + strings.Join(parts, ", ") + ")"
	}
	if t.ArrayRank > 0 {
		out = "array[" + strings.Repeat(",", t.ArrayRank-1) + "] " + out
	}
	return out
}
