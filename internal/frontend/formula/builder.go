package formula

import (
	"slices"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// builder compiles a formula and its data into a program.
type builder struct {
	*modelFrame
	program
	significantDigits
	centring    string
	bambi       bool // use Bambi's default priors
	unversioned bool // see Formula
	rescaled    bool // see Formula.rescaledSmooths
	isStored    bool // see Formula.stored
	priors      []priorSpec
	used        map[int]bool // by index into priors
	rescor      residualCorrelation
	joint       []*jointEffects
	expansions  int // of the functions in definitions

	eventBaseline bool // see breslowLine
	evenKnots     bool // the formula is that of a stored run without knotsLine

	files attachments
	times map[string]bool    // the columns that latent series run over
	steps map[string]float64 // of the time axes so far, by name

	current     *response
	imputed     map[*column]expr  // the variables of columns whose missing values are imputed
	description model.Description // without the priors, which are in summaries
	summaries   []priorSummary

	events, references map[string]string // for the fields of model.Model
	emptyCells         []string          // a note for each term that has any
	weights            []model.Weights

	observed map[string]model.Response // for Model.Responses

	recording *computedResponse // the response that is being compiled, if any

	streamed *dataset.Bound // the data of a model that was built from a survey; otherwise nil
}

// New returns the model of the formula for the given data.
func (f *Formula) New(p model.Precision, name string, data model.Data) (*model.Model, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	b, err := f.buildInMemory(data, p)
	if err != nil {
		return nil, err
	}
	return f.modelOf(b, p, name)
}

func (f *Formula) modelOf(b *builder, p model.Precision, name string) (*model.Model, error) {
	bound := b.bound()
	if b.streamed != nil {
		bound.Streamed, bound.Text = b.streamed, f.notingCodes(b.columns).storedText(true)
	}
	return model.FunctionFor(func(model.Data) (*model.Bound, error) { return bound, nil }).New(p, name, nil)
}

// build compiles the formula with a model frame that holds all rows.
func (f *Formula) build(data model.Data, float tensor.DType) (_ *builder, err error) {
	defer f.recovered(&err)
	data = WithVectors(data)
	return f.compile(data, func(all columnUses) *modelFrame { return readModelFrame(all, data, float) }), nil
}

// compile compiles the formula. It needs only the names and shapes of data, since frame reads the columns.
func (f *Formula) compile(data model.Data, frame func(columnUses) *modelFrame) *builder {
	f, dot := f.resolved(data)
	responses := f.responses(func(name string) bool { return hasColumn(data, name) })
	uses := f.ordered(usesOf(responses, f.interpret(responses, data)))
	for _, u := range uses {
		u.keepsCodes = f.textCodes || !f.stored
	}
	b := &builder{
		modelFrame: frame(uses),
		program:    program{idents: map[string]bool{}, defined: map[string]expr{}}, significantDigits: f.digits,
		centring: f.centring, priors: f.priors, used: map[int]bool{}, imputed: map[*column]expr{},
		bambi: f.defaults == bambiPriors, unversioned: f.unversioned, events: map[string]string{},
		references: map[string]string{}, files: f.files, times: timeColumns(responses), steps: map[string]float64{},
		rescor: f.rescor, isStored: f.stored, rescaled: f.rescaledSmooths || !f.stored, eventBaseline: f.eventBaseline || !f.stored,
		evenKnots: f.stored && !f.adaptiveKnots,
	}
	if dot != nil {
		b.note("the dot stands for " + phrase.Names(slices.DeleteFunc(dot, func(name string) bool { return b.column(name) == nil })))
	}
	if f.unversioned {
		b.stored = data
	}
	for _, c := range b.columns {
		b.withField(c)
	}
	b.bindAreas(responses)
	b.inspectAll(responses)
	b.emitResponses(responses)
	b.completeJoint()
	b.rejectUnusedPriors()
	return b
}

// inspectAll inspects the responses, and gives them prefixes if there are several.
func (b *builder) inspectAll(responses []*response) {
	own := 0 // responses other than imputed predictors
	for i, o := range responses {
		if o.familySpec != nil && o.familySpec.isCall("mixture") {
			b.inspectMixture(o)
		} else {
			b.inspect(o)
		}
		if slices.ContainsFunc(responses[:i], func(p *response) bool { return p.column == o.column }) {
			fail(o.node.at, "%s has two formulas", o.node)
		}
		if !isImputedPredictor(responses, o) {
			own++
		}
	}
	for _, o := range responses {
		if own > 1 || isImputedPredictor(responses, o) {
			o.prefix = o.baseName() + "_"
		}
	}
	b.resolveRescor(responses)
}

// ordered applies the "levels" statements to the columns. Naming a column that the formula lacks is an error.
func (f *Formula) ordered(all columnUses) columnUses {
	for _, o := range f.orders {
		i := slices.IndexFunc(all, func(u *columnUse) bool { _, ok := lookUp(model.Data{u.name: nil}, o.column); return ok })
		if i < 0 {
			fail(o.at, "levels are given for %s, but the formula has no such column", o.column)
		}
		all[i].levels = o.levels
	}
	if len(all) == 0 {
		fail(0, "the left side of ~ must contain a column of the data")
	}
	return all
}

// isImputedPredictor reports whether some response has the imputed values of another, mi(of), among its terms.
func isImputedPredictor(all []*response, of *response) bool {
	return slices.ContainsFunc(all, func(o *response) bool {
		return slices.ContainsFunc(o.expressions(), func(n *node) bool { return n.isCall("mi") && n.soleArgument().String() == of.node.String() })
	})
}

// emitResponses emits the models of all responses. As in brms, the Gaussian responses of one mvbind(), or of a sum of
// formula objects, have correlated residuals.
func (b *builder) emitResponses(responses []*response) {
	for rest := responses; len(rest) > 0; {
		o := rest[0]
		if o.family.isCompositional() && o.family.name() != logisticNormal {
			b.emitCompositional(rest)
			return
		}
		n := b.correlated(rest)
		if n > 1 {
			b.multivariateNormal(rest[:n])
		} else {
			b.imputed[o.column] = b.observe(o, b.distributionOf(o), isImputedPredictor(responses, o))
		}
		rest = rest[max(n, 1):]
	}
}

// withField gives a column the name of its struct field, unless it has one.
func (b *builder) withField(c *column) *column {
	if c.ident == "" {
		c.ident = b.exported(c.field.Name)
	}
	return c
}

// bound returns the model function, which evaluates the program, together with its data.
func (b *builder) bound() *model.Bound {
	out := &model.Bound{Data: b.data(), Derive: b.complete, Describe: b.describe, Events: b.events,
		References: b.references, Weights: b.weights}
	for _, c := range b.columns {
		out.Fields = append(out.Fields, c.field)
		if c.needed || b.imputed[c] != nil {
			out.Terms = append(out.Terms, c.field.Name)
		}
	}
	out.Function = func(c *model.Context, in model.Inputs) {
		defer dropGoPosition()
		s := scope{variables: map[string]any{rootContext().name: c}, column: func(col *column) any {
			switch f := col.field; f.Kind {
			case dataset.Groups:
				return in.Groups(f.Name)
			case dataset.Partial:
				return in.Partial(f.Name)
			default:
				return in.Numbers(f.Name)
			}
		}}
		s.run(b.body)
	}
	out.Language = model.Formula
	if b.omitted != "" {
		out.Notes = []string{b.omitted}
		out.Dropped = b.dropped
	}
	out.Notes, out.EmptyCells = append(out.Notes, b.emptyCells...), b.emptyCells
	out.Notes, out.Responses = append(out.Notes, b.notes...), b.observed
	return out
}

// dropGoPosition, when deferred, removes the Go file and line from a model error: the author of a formula has never
// seen that code.
func dropGoPosition() {
	r := recover()
	if e, ok := r.(*tensor.Error); ok {
		e.File, e.Line = "", 0
	}
	if r != nil {
		panic(r)
	}
}
