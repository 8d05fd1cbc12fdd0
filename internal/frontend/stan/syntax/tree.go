package syntax

import "slices"

// Place is where something stands in a program's text. Lines and columns count from 1.
type Place struct {
	File         string // as the program includes it; "" for the program itself
	Line, Column int
}

// Program is a program as it is written. Blocks that it lacks are nil.
type Program struct {
	Functions             []*Function
	Data                  *Block
	TransformedData       *Block
	Parameters            *Block
	TransformedParameters *Block
	Model                 *Block
	GeneratedQuantities   *Block
}

// Function is a function that a program defines.
type Function struct {
	Place
	Name   string
	Result Type
	Args   []Argument
	Body   *Block // nil: declared here and defined further down
}

// Argument is one of a function's.
type Argument struct {
	Place
	Name string
	Type Type
	Data bool // takes nothing that depends on parameters
}

// Expr is an expression. Package check sets its type.
type Expr interface {
	At() Place
	Type() Type
	SetType(Type)
}

// expr is what all expressions have.
type expr struct {
	Place
	typ Type
}

func (e *expr) Type() Type     { return e.typ }
func (e *expr) SetType(t Type) { e.typ = t }

// The expressions.
type (
	// Number is a literal; Whole says that it is an int.
	Number struct {
		expr
		Value float64
		Whole bool
	}
	// Imaginary is a literal such as 2i.
	Imaginary struct {
		expr
		Value float64
	}
	// String is a text, which print and reject take.
	String struct {
		expr
		Value string
	}
	// Name is a variable, or a function where one is an argument.
	Name struct {
		expr
		Name string
	}
	// Unary is -x, +x or !x.
	Unary struct {
		expr
		Op string
		X  Expr
	}
	// Binary is x + y and the like.
	Binary struct {
		expr
		Op   string
		X, Y Expr
	}
	// Transposed is x'.
	Transposed struct {
		expr
		X Expr
	}
	// Choice is cond ? then : else.
	Choice struct {
		expr
		Cond, Then, Else Expr
	}
	// Indexed is x[i, j:k].
	Indexed struct {
		expr
		X  Expr
		By []Index
	}
	// Part is t.1, an element of a tuple. Index counts from 1.
	Part struct {
		expr
		X     Expr
		Index int
	}
	// Call is f(x, y), or f(x | y).
	Call struct {
		expr
		Name   string
		Args   []Expr
		Bar    bool
		User   *Function // package check sets it where the program defines the function, or one that it takes
		Second *Function // and this where it takes two
	}
	// Array is {x, y}.
	Array struct {
		expr
		Elements []Expr
	}
	// Row is [x, y]: a row vector, or a matrix of rows.
	Row struct {
		expr
		Elements []Expr
	}
	// Tupled is (x, y).
	Tupled struct {
		expr
		Elements []Expr
	}
)

// Index is one of the indices between brackets: an expression, or a range of which either end may be absent.
type Index struct {
	Place
	Range    bool
	One      Expr // where it is no range: an int, or an array of them
	From, To Expr
}

// Statement is a statement.
type Statement interface{ At() Place }

// At returns the place itself, and so that of what is there.
func (p Place) At() Place { return p }

// The statements.
type (
	// Declaration declares a variable, with a value or without.
	Declaration struct {
		Place
		Name  string
		Type  *Declared
		Value Expr
	}
	// Assignment is x = y, or x += y with Op "+". The left side is a Name, Indexed, Part or Tupled.
	Assignment struct {
		Place
		To    Expr
		Op    string
		Value Expr
	}
	// Increment is target += x, or jacobian += x.
	Increment struct {
		Place
		Jacobian bool
		Value    Expr
	}
	// Tilde is y ~ f(args) T[low, high].
	Tilde struct {
		Place
		Y            Expr
		Name         string
		Args         []Expr
		Truncated    bool
		Low, High    Expr
		User         *Function // package check sets it where the program defines the density
		Below, Above *Function // and these, its _lcdf and _lccdf, where T needs them
	}
	// For goes through From:To, or through the elements of In.
	For struct {
		Place
		Name     string
		From, To Expr
		In       Expr
		Body     Statement
	}
	// While repeats its body.
	While struct {
		Place
		Cond Expr
		Body Statement
	}
	// If chooses; Else may be nil.
	If struct {
		Place
		Cond       Expr
		Then, Else Statement
	}
	// Jump is break or continue.
	Jump struct {
		Place
		Continue bool
	}
	// Return ends a function; Value is nil in those without a result.
	Return struct {
		Place
		Value Expr
	}
	// Block is statements between braces.
	Block struct {
		Place
		Statements []Statement
	}
	// Telling is print, reject or fatal_error.
	Telling struct {
		Place
		What string
		Args []Expr
	}
	// Do is a call of a function without a result.
	Do struct {
		Place
		Call *Call
	}
)

// Declared is the type of a variable as it is declared: with sizes, and with what its values satisfy.
type Declared struct {
	Place
	Kind  Kind
	Array []Expr // sizes of the array that it is
	Sizes []Expr // of a vector or matrix
	Parts []*Declared
	// Set names a constrained type: simplex, ordered, cov_matrix, … "": none.
	Set                           string
	Low, High, Offset, Multiplier Expr
}

// Type returns the type without sizes.
func (d *Declared) Type() Type {
	t := Type{Kind: d.Kind, Depth: len(d.Array)}
	for _, p := range d.Parts {
		t.Parts = append(t.Parts, p.Type())
	}
	return t
}

// Children returns the expressions that one is made of.
func Children(e Expr) []Expr {
	switch e := e.(type) {
	case *Unary:
		return []Expr{e.X}
	case *Binary:
		return []Expr{e.X, e.Y}
	case *Transposed:
		return []Expr{e.X}
	case *Choice:
		return []Expr{e.Cond, e.Then, e.Else}
	case *Indexed:
		out := []Expr{e.X}
		for _, i := range e.By {
			for _, x := range []Expr{i.One, i.From, i.To} {
				if x != nil {
					out = append(out, x)
				}
			}
		}
		return out
	case *Part:
		return []Expr{e.X}
	case *Call:
		return e.Args
	case *Array:
		return e.Elements
	case *Row:
		return e.Elements
	case *Tupled:
		return e.Elements
	}
	return nil
}

// Walk calls f with a statement and all that are within it, each before those within it, and goes into those for which f returns true.
func Walk(s Statement, f func(Statement) bool) {
	if s == nil || !f(s) {
		return
	}
	switch s := s.(type) {
	case *Block:
		for _, x := range s.Statements {
			Walk(x, f)
		}
	case *If:
		Walk(s.Then, f)
		Walk(s.Else, f)
	case *For:
		Walk(s.Body, f)
	case *While:
		Walk(s.Body, f)
	}
}

// Expressions returns those that a statement has itself, without those of statements within it.
func Expressions(s Statement) []Expr {
	var all []Expr
	switch s := s.(type) {
	case *Declaration:
		all = append(s.Type.expressions(), s.Value)
	case *Assignment:
		all = []Expr{s.To, s.Value}
	case *Increment:
		all = []Expr{s.Value}
	case *Tilde:
		all = append([]Expr{s.Y, s.Low, s.High}, s.Args...)
	case *For:
		all = []Expr{s.From, s.To, s.In}
	case *While:
		all = []Expr{s.Cond}
	case *If:
		all = []Expr{s.Cond}
	case *Return:
		all = []Expr{s.Value}
	case *Telling:
		return s.Args
	case *Do:
		all = []Expr{s.Call}
	}
	return slices.DeleteFunc(all, func(e Expr) bool { return e == nil })
}

func (d *Declared) expressions() []Expr {
	all := slices.Concat(d.Array, d.Sizes, []Expr{d.Low, d.High, d.Offset, d.Multiplier})
	for _, p := range d.Parts {
		all = append(all, p.expressions()...)
	}
	return all
}
