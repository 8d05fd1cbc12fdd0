package syntax

import "slices"

// set is a type whose values satisfy something.
type set struct {
	kind  Kind
	sizes []int // how many sizes it may have
}

var sets = map[string]set{
	"ordered": {Vector, []int{1}}, "positive_ordered": {Vector, []int{1}}, "simplex": {Vector, []int{1}}, "unit_vector": {Vector, []int{1}}, "sum_to_zero_vector": {Vector, []int{1}},
	"cholesky_factor_corr": {Matrix, []int{1}}, "cholesky_factor_cov": {Matrix, []int{1, 2}}, "corr_matrix": {Matrix, []int{1}}, "cov_matrix": {Matrix, []int{1}},
	"sum_to_zero_matrix": {Matrix, []int{2}}, "column_stochastic_matrix": {Matrix, []int{2}}, "row_stochastic_matrix": {Matrix, []int{2}},
}

// declares reports whether a statement begins with a type.
func (r *reader) declares() bool {
	t := r.peek()
	if t.kind != word {
		return false
	}
	_, kind := kindOf(t.text)
	return kind || sets[t.text].kind != Unknown || t.text == "array" || t.text == "tuple"
}

// declaration reads variables of one type: real a = 1, b;
func (r *reader) declaration() []Statement {
	d := r.declared()
	var out []Statement
	for {
		v := &Declaration{Place: r.peek().Place, Type: d}
		v.Name = r.name("a variable")
		if r.is("[") {
			fail(r.peek().Place, "sizes of an array stand before its type: array[N] %s %s", d.word(), v.Name)
		}
		if r.accept("=") {
			v.Value = r.expression()
		}
		out = append(out, v)
		if !r.accept(",") {
			break
		}
	}
	r.want(";", "the declaration of "+out[len(out)-1].(*Declaration).Name)
	return out
}

// word returns how the type of an element is written.
func (d *Declared) word() string {
	if d.Set != "" {
		return d.Set
	}
	return d.Kind.String()
}

func (r *reader) declared() *Declared {
	d := &Declared{Place: r.peek().Place}
	if r.accept("array") {
		r.want("[", "'array'")
		d.Array = r.sizes()
	}
	t := r.take()
	if t.text == "tuple" {
		d.Kind = Tuple
		r.want("(", "'tuple'")
		for !r.accept(")") {
			if len(d.Parts) > 0 {
				if r.want(",", "a type"); len(d.Parts) == 1 && r.accept(")") { // tuple(real,)
					break
				}
			}
			d.Parts = append(d.Parts, r.declared())
		}
		return d
	}
	var allowed []int
	if s := sets[t.text]; s.kind != Unknown {
		d.Set, d.Kind, allowed = t.text, s.kind, s.sizes
	} else if kind, ok := kindOf(t.text); ok {
		d.Kind, allowed = kind, []int{kind.Axes()}
	} else {
		fail(t.Place, "here should be a type, not %s", t)
	}
	if r.is("<") {
		r.bounds(d)
	}
	at := r.peek().Place
	if allowed[0] > 0 {
		r.want("[", "'"+t.text+"'")
		d.Sizes = r.sizes()
	} else if r.is("[") {
		fail(at, "sizes of an array stand before its type: array[N] %s", t.text)
	}
	if !slices.Contains(allowed, len(d.Sizes)) {
		fail(at, "%s has %d sizes here and takes %d", t.text, len(d.Sizes), allowed[len(allowed)-1])
	}
	return d
}

// sizes reads expressions up to a bracket.
func (r *reader) sizes() []Expr {
	var out []Expr
	for {
		if r.is("]") || r.is(",") {
			fail(r.peek().Place, "a size is missing: variables are declared with theirs, and only arguments of functions without")
		}
		out = append(out, r.expression())
		if r.accept("]") {
			return out
		}
		r.want(",", "a size")
	}
}

// bounds reads <lower=0, upper=1>.
func (r *reader) bounds(d *Declared) {
	r.next++
	for {
		t := r.take()
		to, ok := map[string]*Expr{"lower": &d.Low, "upper": &d.High, "offset": &d.Offset, "multiplier": &d.Multiplier}[t.text]
		switch {
		case !ok:
			fail(t.Place, "a type can have lower, upper, offset and multiplier, not %s", t)
		case *to != nil:
			fail(t.Place, "%s is given twice", t)
		case d.Set != "":
			fail(t.Place, "a %s has no bounds of its own", d.Set)
		case d.Kind == Int && (t.text == "offset" || t.text == "multiplier"):
			fail(t.Place, "an int has no %s", t.text)
		}
		r.want("=", "'"+t.text+"'")
		within := r.within
		r.within = true
		*to = r.expression()
		r.within = within
		if r.accept(">") {
			break
		}
		r.want(",", "a bound")
	}
	if (d.Low != nil || d.High != nil) && (d.Offset != nil || d.Multiplier != nil) {
		fail(d.Place, "a type has either lower and upper, or offset and multiplier")
	}
}
