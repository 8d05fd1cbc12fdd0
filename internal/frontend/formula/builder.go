package formula

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// builder writes the model of a formula for the run's data.
type builder struct {
	*modelFrame
	program
	library     map[string]any
	centring    string
	bambi       bool // the default priors are Bambi's
	unversioned bool // see Formula
	priors      []priorSpec
	used        map[int]bool // of those

	current      *response
	imputed      map[*column]string // the variables of columns whose missing values are inferred
	descriptions []string           // the outcomes in words
	summaries    []priorSummary

	events, references map[string]string // for the fields of model.Model
	emptyCells         []string          // a note for each term that has any
}

// New returns the model of the formula for some data.
func (f *Formula) New(p model.Precision, name string, data model.Data) (*model.Model, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	float := tensor.F32 // the run's copy of its data has no more digits, and has to make the same model
	if p == model.F64 {
		float = tensor.F64
	}
	b, err := f.build(data, float)
	if err != nil {
		return nil, err
	}
	return model.FunctionFor(func(model.Data) (*model.Bound, error) { return b.bound(), nil }).New(p, name, data)
}

// build writes the model.
func (f *Formula) build(data model.Data, float tensor.DType) (_ *builder, err error) {
	defer f.recovered(&err)
	outcomes := f.responses(func(name string) bool { _, ok := lookUp(data, name); return ok })
	b := &builder{
		modelFrame: readModelFrame(f.ordered(usesOf(outcomes, f.interpret(outcomes, data))), data, float), program: program{idents: map[string]bool{}, defined: map[string]string{}, digits: f.digits},
		library: library(), centring: f.centring, priors: f.priors, used: map[int]bool{}, imputed: map[*column]string{},
		bambi: f.defaults == bambiPriors, unversioned: f.unversioned, events: map[string]string{}, references: map[string]string{},
	}
	if f.unversioned {
		b.stored = data
	}
	for _, c := range b.columns {
		b.withField(c)
	}
	own := 0 // outcomes that are there for their own sake
	for i, o := range outcomes {
		if o.familySpec != nil && o.familySpec.isCall("mixture") {
			b.inspectMixture(o)
		} else {
			b.inspect(o)
		}
		if slices.ContainsFunc(outcomes[:i], func(p *response) bool { return p.column == o.column }) {
			fail(o.node.at, "%s has two formulas", o.node)
		}
		if !isImputedPredictor(outcomes, o) {
			own++
		}
	}
	for _, o := range outcomes {
		if own > 1 || isImputedPredictor(outcomes, o) {
			o.prefix = o.baseName() + "_"
		}
	}
	b.emitResponses(outcomes)
	b.rejectUnusedPriors()
	return b, nil
}

// ordered gives columns the order of levels that was asked for. That of a column which the formula doesn't have is a slip.
func (f *Formula) ordered(all columnUses) columnUses {
	for _, o := range f.orders {
		i := slices.IndexFunc(all, func(u *columnUse) bool { _, ok := lookUp(model.Data{u.name: nil}, o.column); return ok })
		if i < 0 {
			fail(o.at, "the formula has no column %s that levels could be of", o.column)
		}
		all[i].levels = o.levels
	}
	if len(all) == 0 {
		fail(0, "before ~ stands a column of the data")
	}
	return all
}

// isImputedPredictor reports whether another outcome has the inferred values of one among its terms.
func isImputedPredictor(all []*response, of *response) bool {
	return slices.ContainsFunc(all, func(o *response) bool {
		return slices.ContainsFunc(o.expressions(), func(n *node) bool { return n.isCall("mi") && n.soleArgument().String() == of.node.String() })
	})
}

// emitResponses writes all outcomes. Those of one mvbind() have correlated errors if they are normal, as in brms.
func (b *builder) emitResponses(outcomes []*response) {
	for rest := outcomes; len(rest) > 0; {
		o, n := rest[0], 0
		if o.family.isCompositional() && o.family.name() != logisticNormal {
			b.emitCompositional(rest)
			return
		}
		for n < len(rest) && rest[n].multivariate && rest[n].statement == o.statement && rest[n].family.isGaussian() && rest[n].components == nil && len(o.additions) == 0 {
			n++
		}
		if n > 1 {
			b.multivariateNormal(rest[:n])
		} else {
			b.imputed[o.column] = b.observe(o, b.distributionOf(o), isImputedPredictor(outcomes, o))
		}
		rest = rest[max(n, 1):]
	}
}

// withField gives a column its field in Go.
func (b *builder) withField(c *column) *column {
	if c.ident == "" {
		c.ident = b.exported(c.field.Name)
	}
	return c
}

// bound returns the model's function with its data.
func (b *builder) bound() *model.Bound {
	body := statementsOf(strings.Join(b.lines, "\n"))
	out := &model.Bound{Data: b.data(), Derive: b.complete, Priors: b.describePriors, Events: b.events, References: b.references}
	for _, c := range b.columns {
		if c.needed || b.imputed[c] != "" {
			out.Terms = append(out.Terms, c.field.Name)
		}
	}
	fields := map[string]dataset.Field{}
	for _, c := range b.columns {
		out.Fields, fields[c.ident] = append(out.Fields, c.field), c.field
	}
	out.Function = func(c *model.Context, in model.Inputs) {
		defer dropGoPosition()
		s := scope{library: b.library, values: map[string]any{"c": c}, column: func(ident string) any {
			switch f := fields[ident]; f.Kind {
			case dataset.Groups:
				return in.Groups(f.Name)
			case dataset.Partial:
				return in.Partial(f.Name)
			default:
				return in.Numbers(f.Name)
			}
		}}
		s.run(body)
	}
	out.Language = model.Formula
	if b.omitted != "" {
		out.Notes = []string{b.omitted}
		out.Dropped = b.dropped
	}
	out.Notes = append(out.Notes, b.emptyCells...)
	out.Notes = append(out.Notes, b.typeNotes...)
	return out
}

// dropGoPosition, deferred, takes the place in Go out of an error of the model: who wrote the formula has never seen it.
func dropGoPosition() {
	r := recover()
	if e, ok := r.(*tensor.Error); ok {
		e.File, e.Line = "", 0
	}
	if r != nil {
		panic(r)
	}
}
