package tensor

// Param describes a parameter or result of a Func.
type Param struct {
	Name   string
	DType  DType
	Shape  []int
	Finite bool // floats: no element is infinite or NaN, so derivatives can omit some guards
	Below  int  // integers: exclusive upper bound, 0 if unknown; At rejects them as indices into a shorter axis
	Index  bool // integers: they are indices, which arithmetic refuses to promote to float
}

// Func is a traced program: parameters to results. It is immutable.
type Func struct {
	Name  string
	Float DType // the trace's float type
	In    []Param
	Out   []Param
	Body  *Region
	// Simplified records which passes of package simplify have already been applied.
	Simplified Simplified

	ids int
}

// IDs returns an exclusive upper bound on the node IDs, or 0 if it is unknown.
func (f *Func) IDs() int { return f.ids }

// Simplified records which passes of package simplify would leave a Func unchanged.
type Simplified uint8

// The levels of simplification.
const (
	AsTraced         Simplified = iota // not simplified
	SimplifiedExact                    // simplify.Exact changes nothing
	SimplifiedWholly                   // neither does simplify.Run
)

// Trace records fn, called once with a Value for each parameter, as a Func. float is the float type (F64 or F32) that
// literals and Float take. It returns an *Error for misuse of operations; other panics pass through.
func Trace(name string, float DType, in []Param, fn func(args []Value) []Value) (f *Func, err error) {
	defer func() {
		if r := recover(); r != nil {
			e, ok := r.(*Error)
			if !ok {
				panic(r)
			}
			f, err = nil, e
		}
	}()
	if float != F64 && float != F32 {
		Fail("trace", "float type %s, want f64 or f32", float)
	}
	b := &builder{float: float, adopted: map[adoptKey]Value{}, params: map[*Node]Param{}}
	specs := make([]spec, len(in))
	for i, p := range in {
		if p.DType < Bool || p.DType > F64 {
			Fail("trace", "parameter %d %q has no dtype", i, p.Name)
		}
		specs[i] = spec{p.DType, append([]int(nil), p.Shape...)}
	}
	body := b.trace(specs, true, func(p []Value) []Value {
		b.root = b.cur
		for i := range p {
			p[i].n.Attr = &Attr{Index: i, Name: in[i].Name}
			b.params[p[i].n] = in[i]
		}
		return fn(p)
	})
	body.Results = b.adoptResults(body, body.Results)
	f = &Func{Name: name, Float: float, Body: body, ids: b.nextID}
	for _, p := range body.Params {
		f.In = append(f.In, b.params[p.n])
	}
	for _, v := range body.Results {
		f.Out = append(f.Out, Param{DType: v.n.DType, Shape: v.n.Shape})
	}
	return f, nil
}

// NewInput appends a parameter to the Func that v is being traced for, and returns it. It serves callers that find out
// during the trace which inputs they need.
func NewInput(v Value, p Param) Value {
	b := v.node("input").owner
	if b == nil {
		Fail("input", "%s belongs to no trace", v)
	}
	attr := &Attr{Index: len(b.root.Params), Name: p.Name}
	n := &Node{Op: OpParam, Attr: attr, DType: p.DType, Shape: append([]int(nil), p.Shape...), owner: b, region: b.root, ID: b.nextID}
	b.nextID++
	b.params[n], b.root.Params = p, append(b.root.Params, Value{n})
	return Value{n}
}

// TraceLike traces a variant of f: a Func of the same name, float type and parameters.
func TraceLike(f *Func, fn func(args []Value) []Value) (*Func, error) {
	g, err := Trace(f.Name, f.Float, f.In, fn)
	if err == nil {
		for i := range min(len(g.Out), len(f.Out)) {
			g.Out[i].Name = f.Out[i].Name
		}
	}
	return g, err
}

// FloatType returns the float type of the trace v belongs to, or Invalid for a Value made of Go numbers alone.
func FloatType(v Value) DType {
	if n := v.node("dtype"); n.owner != nil {
		return n.owner.float
	}
	return Invalid
}

// In returns x as a Value of the trace that v belongs to, with literals in their default dtypes.
func In(v Value, x any) Value {
	b := v.node("operand").owner
	w := Lift(x)
	if b == nil || w.n.owner != nil {
		return w
	}
	return b.adopt(w, Invalid)
}
