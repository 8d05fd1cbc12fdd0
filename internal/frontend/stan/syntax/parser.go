package syntax

import (
	"slices"
	"strings"
)

// Parse reads a program. include returns the text of a file that the program includes; nil: it can't include any. Source is there also where the
// program has a mistake, for Source.WithLine.
func Parse(text string, include func(name string) (string, error)) (p *Program, t *Source, err error) {
	t = &Source{files: map[string]string{}, include: include}
	tokens, err := t.tokens("", text)
	if err != nil {
		return nil, t, t.WithLine(err)
	}
	r := &reader{tokens: tokens}
	defer func() {
		switch e := recover().(type) {
		case nil:
		case *Error:
			p, err = nil, t.WithLine(e)
		default:
			panic(e)
		}
	}()
	return r.program(), t, nil
}

// Whole returns the program with what it includes in the place of each #include, as a run keeps it.
func (t *Source) Whole() string { return t.whole("") }

func (t *Source) whole(file string) string {
	var out strings.Builder
	for line := range strings.Lines(t.files[file]) {
		name, ok := strings.CutPrefix(strings.TrimSpace(line), "#include")
		if !ok {
			out.WriteString(line)
			continue
		}
		name, _, _ = strings.Cut(name, "//")
		out.WriteString(strings.TrimRight(t.whole(strings.Trim(strings.TrimSpace(name), "\"<>")), "\n") + "\n")
	}
	return out.String()
}

// reader makes a tree of tokens. Mistakes are panics with an *Error, which Parse returns.
type reader struct {
	tokens []token
	next   int
	// within is what bounds are written in, where > ends an expression.
	within bool
}

func fail(at Place, format string, args ...any) { panic(Errorf(at, format, args...)) }

func (r *reader) peek() token { return r.tokens[r.next] }

// ahead returns a token further on, the end where there are no more.
func (r *reader) ahead(n int) token { return r.tokens[min(r.next+n, len(r.tokens)-1)] }

func (r *reader) take() token {
	t := r.peek()
	if t.kind != endOfText {
		r.next++
	}
	return t
}

// is reports whether the next token is this mark or word.
func (r *reader) is(text string) bool {
	t := r.peek()
	return (t.kind == mark || t.kind == word) && t.text == text
}

// accept takes the next token if it is this mark or word.
func (r *reader) accept(text string) bool {
	if r.is(text) {
		r.next++
		return true
	}
	return false
}

// want takes the next token, which must be this mark or word. after says what comes before it.
func (r *reader) want(text, after string) Place {
	t := r.peek()
	if !r.accept(text) {
		if text == ";" || text == ")" {
			r.missing(text, after)
		}
		fail(t.Place, "%s is followed by '%s', and here is %s", after, text, t)
	}
	return t.Place
}

// missing says that a mark is missing, at the end of what comes before.
func (r *reader) missing(text, after string) {
	at, t := r.peek().Place, r.peek()
	if r.next > 0 {
		if last := r.tokens[r.next-1]; last.File == at.File && last.Line < at.Line {
			at = last.Place
			at.Column += len(last.text)
			fail(at, "'%s' is missing after %s", text, after)
		}
	}
	fail(at, "'%s' is missing after %s: here is %s", text, after, t)
}

var blockNames = []string{"functions", "data", "transformed data", "parameters", "transformed parameters", "model", "generated quantities"}

func (r *reader) program() *Program {
	p := &Program{}
	last := -1
	for r.peek().kind != endOfText {
		at := r.peek().Place
		name := r.blockName()
		i := slices.Index(blockNames, name)
		switch {
		case i < 0:
			fail(at, "%s can't begin a block: a program has the blocks %s, in this order, each in braces", r.peek(), strings.Join(blockNames, ", "))
		case i == last:
			fail(at, "there is a block '%s' already", name)
		case i < last:
			fail(at, "the block '%s' stands before '%s'", name, blockNames[last])
		}
		last = i
		r.want("{", "'"+name+"'")
		if name == "functions" {
			p.Functions = r.functions()
			continue
		}
		b := r.rest(at)
		*[]**Block{nil, &p.Data, &p.TransformedData, &p.Parameters, &p.TransformedParameters, &p.Model, &p.GeneratedQuantities}[i] = b
	}
	return p
}

// blockName takes the words that name a block.
func (r *reader) blockName() string {
	t := r.peek()
	if t.kind != word {
		return ""
	}
	for _, name := range blockNames {
		first, second, two := strings.Cut(name, " ")
		if t.text == first && (!two || r.ahead(1).text == second) {
			r.next++
			if two {
				r.next++
			}
			return name
		}
	}
	return ""
}

// rest reads statements up to the brace that ends them.
func (r *reader) rest(at Place) *Block {
	b := &Block{Place: at}
	for !r.accept("}") {
		if r.peek().kind == endOfText {
			fail(r.peek().Place, "the '}' is missing that ends what begins at line %d", at.Line)
		}
		b.Statements = append(b.Statements, r.statement()...)
	}
	return b
}

func (r *reader) functions() []*Function {
	var out []*Function
	for !r.accept("}") {
		at := r.peek().Place
		f := &Function{Place: at}
		if r.accept("void") {
			f.Result = Of(Void)
		} else {
			f.Result = r.plainType()
		}
		f.Name = r.name("a function")
		r.want("(", "the name of a function")
		for !r.accept(")") {
			if len(f.Args) > 0 {
				r.want(",", "an argument")
			}
			a := Argument{Place: r.peek().Place, Data: r.accept("data")}
			a.Type = r.plainType()
			a.Name = r.name("an argument")
			f.Args = append(f.Args, a)
		}
		if !r.accept(";") {
			begin := r.want("{", "the arguments of a function")
			f.Body = r.rest(begin)
		}
		out = append(out, f)
	}
	return out
}

// plainType reads a type without sizes, as functions have them.
func (r *reader) plainType() Type {
	at := r.peek()
	depth := 0
	if r.accept("array") {
		r.want("[", "'array'")
		for depth = 1; r.accept(","); depth++ {
		}
		if !r.is("]") {
			fail(r.peek().Place, "the types of functions have no sizes: array[] for one dimension, array[,] for two")
		}
		r.next++
	}
	if r.is("tuple") {
		return ArrayOf(Type{Kind: Tuple, Parts: r.plainParts()}, depth)
	}
	t := r.take()
	kind, ok := kindOf(t.text)
	if !ok || t.kind != word {
		if r.is("[") || sets[t.text].kind != Unknown {
			fail(t.Place, "functions take and return int, real, complex, vector, row_vector, matrix, tuples and arrays of them, not %s", t)
		}
		fail(at.Place, "here should be a type, not %s", t)
	}
	if r.is("[") {
		fail(r.peek().Place, "the types of functions have no sizes, and arrays are written first: array[] %s", kind)
	}
	if r.is("<") {
		fail(r.peek().Place, "the types of functions have no bounds")
	}
	return ArrayOf(Of(kind), depth)
}

func (r *reader) plainParts() []Type {
	r.next++
	r.want("(", "'tuple'")
	var parts []Type
	for !r.accept(")") {
		if len(parts) > 0 {
			if r.want(",", "a type"); len(parts) == 1 && r.accept(")") { // tuple(real,)
				break
			}
		}
		parts = append(parts, r.plainType())
	}
	return parts
}

// kindOf returns the kind with a name that programs use.
func kindOf(name string) (Kind, bool) {
	for k, n := range kindNames {
		if n == name && k > Text && k < Tuple {
			return k, true
		}
	}
	return Unknown, false
}

var keywords = strings.Fields(`for in while repeat until if then else true false return break continue target jacobian profile print reject fatal_error
	void int real complex vector row_vector matrix complex_vector complex_row_vector complex_matrix array tuple functions data parameters model
	lower upper offset multiplier typedef struct var export extern static auto`)

// name takes a name that the program gives to something.
func (r *reader) name(of string) string {
	t := r.peek()
	switch {
	case t.kind != word:
		fail(t.Place, "here should be the name of %s, not %s", of, t)
	case slices.Contains(keywords, t.text) || sets[t.text].kind != Unknown:
		fail(t.Place, "%s is a word of the language: give %s another name", t, of)
	case strings.HasSuffix(t.text, "__"):
		fail(t.Place, "names that end in two underscores are reserved: give %s another name", of)
	}
	r.next++
	return t.text
}
