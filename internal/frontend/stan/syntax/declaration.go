package syntax

import "slices"

// constrainedType describes a type such as simplex.
type constrainedType struct {
	kind  Kind
	sizes []int // the numbers of sizes it can be declared with
}

var constrainedTypes = map[string]constrainedType{
	"ordered": {Vector, []int{1}}, "positive_ordered": {Vector, []int{1}}, "simplex": {Vector, []int{1}}, "unit_vector": {Vector, []int{1}}, "sum_to_zero_vector": {Vector, []int{1}},
	"cholesky_factor_corr": {Matrix, []int{1}}, "cholesky_factor_cov": {Matrix, []int{1, 2}}, "corr_matrix": {Matrix, []int{1}}, "cov_matrix": {Matrix, []int{1}},
	"sum_to_zero_matrix": {Matrix, []int{2}}, "column_stochastic_matrix": {Matrix, []int{2}}, "row_stochastic_matrix": {Matrix, []int{2}},
}

// atDeclaration reports whether the next token begins a type.
func (p *parser) atDeclaration() bool {
	t := p.peek()
	if t.kind != tokIdent {
		return false
	}
	_, kind := kindOf(t.text)
	return kind || constrainedTypes[t.text].kind != Unknown || t.text == "array" || t.text == "tuple"
}

// declaration parses one or more variables of the same type: real a = 1, b;
func (p *parser) declaration() []Statement {
	d := p.sizedType()
	var out []Statement
	for {
		v := &Declaration{Pos: p.peek().Pos, Type: d}
		v.Name = p.name("a variable")
		if p.is("[") {
			v.Type = p.oldArray(d, v.Name)
		}
		if p.accept("=") {
			v.Value = p.expression()
		}
		out = append(out, v)
		if !p.accept(",") {
			break
		}
	}
	p.expect(";", "the declaration of "+out[len(out)-1].(*Declaration).Name)
	return out
}

// oldArray parses the sizes in real x[N], and returns the type of array[N] real x.
func (p *parser) oldArray(element *SizedType, name string) *SizedType {
	at := p.take().Pos
	if len(element.ArrayDims) > 0 {
		fail(at, "%s has array sizes both before its type and after its name: write them all in array[…]", name)
	}
	p.oldArrays = append(p.oldArrays, at)
	d := *element
	d.ArrayDims = p.sizes()
	return &d
}

func (p *parser) sizedType() *SizedType {
	defer p.nest()()
	d := &SizedType{Pos: p.peek().Pos}
	if p.accept("array") {
		p.expect("[", "'array'")
		d.ArrayDims = p.sizes()
	}
	t := p.take()
	if t.text == "tuple" {
		d.Kind = Tuple
		p.expect("(", "'tuple'")
		for !p.accept(")") {
			if len(d.Parts) > 0 {
				if p.expect(",", "a type"); len(d.Parts) == 1 && p.accept(")") { // tuple(real,)
					break
				}
			}
			d.Parts = append(d.Parts, p.sizedType())
		}
		return d
	}
	var allowed []int
	if s := constrainedTypes[t.text]; s.kind != Unknown {
		d.Constraint, d.Kind, allowed = t.text, s.kind, s.sizes
	} else if kind, ok := kindOf(t.text); ok {
		d.Kind, allowed = kind, []int{kind.Rank()}
	} else {
		fail(t.Pos, "here should be a type, not %s", t)
	}
	if p.is("<") {
		p.bounds(d)
	}
	at := p.peek().Pos
	if allowed[0] > 0 {
		p.expect("[", "'"+t.text+"'")
		d.Sizes = p.sizes()
	} else if p.is("[") {
		fail(at, "sizes of an array stand before its type: array[N] %s", t.text)
	}
	if !slices.Contains(allowed, len(d.Sizes)) {
		fail(at, "%s has %d sizes here and takes %d", t.text, len(d.Sizes), allowed[len(allowed)-1])
	}
	return d
}

// sizes parses expressions up to the closing bracket.
func (p *parser) sizes() []Expr {
	var out []Expr
	for {
		if p.is("]") || p.is(",") {
			fail(p.peek().Pos, "a size is missing: variables are declared with theirs, and only arguments of functions without")
		}
		out = append(out, p.expression())
		if p.accept("]") {
			return out
		}
		p.expect(",", "a size")
	}
}

// bounds parses <lower=0, upper=1>.
func (p *parser) bounds(d *SizedType) {
	p.next++
	for {
		t := p.take()
		to, ok := map[string]*Expr{"lower": &d.Lower, "upper": &d.Upper, "offset": &d.Offset, "multiplier": &d.Multiplier}[t.text]
		switch {
		case !ok:
			fail(t.Pos, "a type can have lower, upper, offset and multiplier, not %s", t)
		case *to != nil:
			fail(t.Pos, "%s is given twice", t)
		case d.Constraint != "":
			fail(t.Pos, "a %s has no bounds of its own", d.Constraint)
		case d.Kind == Int && (t.text == "offset" || t.text == "multiplier"):
			fail(t.Pos, "an int has no %s", t.text)
		}
		p.expect("=", "'"+t.text+"'")
		within := p.inBounds
		p.inBounds = true
		*to = p.expression()
		p.inBounds = within
		if p.accept(">") {
			break
		}
		p.expect(",", "a bound")
	}
	if (d.Lower != nil || d.Upper != nil) && (d.Offset != nil || d.Multiplier != nil) {
		fail(d.Pos, "a type has either lower and upper, or offset and multiplier")
	}
}
