package formula

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// Formula is a parsed formula together with its family, priors and other settings.
type Formula struct {
	Text       string // as it was written
	statements []statement
	families   []*node // one for all responses, or one for each
	priors     []priorSpec
	orders     []levelOrder
	files      attachments
	centring   string            // the parameterisation of random effects: "centred", "noncentred" or "" (automatic)
	defaults   string            // the rule for default priors; "" if the text names none
	digits     significantDigits // of default priors
	// unversioned marks the formula of a run that was stored before runs named their rule for default priors. It keeps
	// the meaning that it had then: the priors are Bambi's, pi is always the constant, and the by variable of a smooth
	// is always a factor.
	unversioned bool
	stored      bool // it is the formula of a stored run
	// rescaledSmooths is set if the text has the line rescaledLine. A stored run without it sampled the weights of its
	// smooths non-centred, and keeps doing so.
	rescaledSmooths bool
	adaptiveKnots   bool // the text has the line knotsLine
	eventBaseline   bool // the text has the line breslowLine
	textCodes       bool // the text has the line codesLine
	surveyed        bool // the text has the line surveyedLine
	sampleRows      int  // of a survey

	rescor  residualCorrelation
	objects int // calls of bf() so far
	latest  int // the statement of the last one's response
}

// The rules for default priors, as "prior bambi" names them.
const (
	autoscaledPriors = "autoscale"
	bambiPriors      = "bambi"
)

// rescaledLine ends the stored formula of a run whose smooths use regress.SmoothWeights.
const rescaledLine = "rescaled smooths"

// statement is a line with a ~: a response or a parameter on the left, its terms on the right.
type statement struct {
	left, right *node
	family      *node // as bf() gives it; nil for that of the family statement
}

// priorSpec is a prior given by the user.
type priorSpec struct {
	name  string
	at    int
	prior *node
}

// levelOrder is the user's order of the levels of a column.
type levelOrder struct {
	column string
	at     int
	levels []string
}

// priorDigits is the number of significant digits in default priors. People read them, and a ten-thousandth of a
// prior's width changes no result.
const priorDigits = 4

// Read parses a formula. Further statements follow on their own lines or after a semicolon: "sigma ~ x", "family
// poisson", "prior price ~ Normal(0, 1)", "prior bambi", "levels taste = bad|fair|good". It reads the files of car()
// and gr(), relative to the working directory.
func Read(text string) (*Formula, error) { return read(text, false, false) }

// ReadSelfContained is Read for the result of SelfContained. It reads no files.
func ReadSelfContained(text string) (*Formula, error) { return read(text, false, true) }

// SelfContained returns the text with a copy of each file that it names.
func (f *Formula) SelfContained() string {
	text := f.Text
	for _, a := range f.files {
		text += "\n" + a.line()
	}
	return text
}

func read(text string, stored, hasFiles bool) (_ *Formula, err error) {
	f := &Formula{Text: strings.TrimSpace(text), digits: priorDigits, stored: stored, sampleRows: dataset.SampleRows}
	defer f.recovered(&err)
	f.cutFiles()
	all := []rune(f.Text)
	for at := 0; at < len(all); {
		end := endOf(all, at)
		f.line(&parser{text: all[:end], at: at})
		at = end + 1
	}
	if len(f.statements) == 0 {
		fail(-1, "a formula has a ~ between the response and its predictors: y ~ x")
	}
	for _, s := range f.statements {
		f.loadFiles(s.right, hasFiles)
	}
	return f, nil
}

// ReadStored parses the formula of a stored run. It reads no files.
func ReadStored(text string) (*Formula, error) {
	f, err := read(text, true, true)
	if err == nil && f.defaults == "" {
		f.defaults, f.unversioned = bambiPriors, true
	}
	return f, err
}

// Stored returns the text to store with a run. It names the rule for default priors, the knots and parameterisation of
// smooths and the kind of baseline hazard, so that the run keeps them if the defaults change, and includes the files.
func (f *Formula) Stored() string { return f.storedText(false) }

// storedText is Stored for a model that may have been built from a survey.
func (f *Formula) storedText(surveyed bool) string {
	text := f.Text
	if f.defaults == "" {
		text += "\nprior " + autoscaledPriors
	}
	hasNewSmooth := !f.stored && slices.ContainsFunc(f.statements, func(s statement) bool { return hasSpline(s.right) })
	if hasNewSmooth && !f.adaptiveKnots {
		text += "\n" + knotsLine
	}
	if hasNewSmooth && !f.rescaledSmooths {
		text += "\n" + rescaledLine
	}
	if !f.stored && !f.eventBaseline && f.hasCox() {
		text += "\n" + breslowLine
	}
	if surveyed && !f.surveyed {
		text += "\n" + surveyedLine
	}
	for _, a := range f.files {
		text += "\n" + a.line()
	}
	return text
}

// Unversioned reports whether the formula comes from a stored run that uses Bambi's priors implicitly.
func (f *Formula) Unversioned() bool { return f.unversioned }

// startsSetting matches a statement that is no formula.
var startsSetting = regexp.MustCompile(`^\s*(family|prior|levels) +[^\s=~|+*:,)]`)

// endOf returns the end of the statement that starts at at: a semicolon, or the end of a line. As in R, a formula goes
// on after an operator and inside parentheses. A comment extends to the end of its line.
func endOf(text []rune, at int) int {
	var quote, last rune
	line, _, _ := strings.Cut(string(text[at:]), "\n")
	// levels may contain an apostrophe or end with a plus
	names := strings.HasPrefix(strings.TrimSpace(line), "levels ") && !strings.Contains(line, "c(")
	isFormula, depth := !names && !startsSetting.MatchString(line) && !strings.HasPrefix(strings.TrimSpace(line), "#"), 0
	for i := at; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\n' && isFormula && quote == 0 && (depth > 0 || strings.ContainsRune("~-*/:|,", last)) &&
			!startsSetting.MatchString(string(text[i:min(i+80, len(text))])):
		case c == '\n' && (last != '+' || quote != 0 || names), c == ';' && quote == 0:
			return i
		case c == quote:
			quote = 0
		case quote == 0 && !names && strings.ContainsRune("`'\"", c), c == '#' && last == 0:
			quote = c
		case quote == 0 && isFormula && c == '#':
			for i+1 < len(text) && text[i+1] != '\n' {
				i++
			}
			continue
		case quote == 0 && c == '(':
			depth++
		case quote == 0 && c == ')':
			depth--
		}
		if !unicode.IsSpace(text[i]) {
			last = text[i]
		}
	}
	return len(text)
}

// line parses one statement.
func (f *Formula) line(p *parser) {
	p.space()
	at, line := p.at, strings.TrimSpace(string(p.text[p.at:]))
	word, rest, _ := strings.Cut(line, " ")
	if strings.HasPrefix(strings.TrimSpace(rest), "~") || strings.HasPrefix(strings.TrimSpace(rest), "|") {
		word = "" // a column of that name
	}
	tilde := slices.Index(p.text[at:], '~')
	switch {
	case line == "" || line[0] == '#':
	case slices.Contains([]string{"centred", "noncentred"},
		strings.NewReplacer("-", "", "centered", "centred").Replace(line)):
		f.centring = strings.NewReplacer("-", "", "centered", "centred").Replace(line)
	case line == rescaledLine:
		f.rescaledSmooths = true
	case line == knotsLine:
		f.adaptiveKnots = true
	case line == surveyedLine:
		f.surveyed = true
	case line == codesLine:
		f.textCodes = true
	case line == breslowLine:
		f.eventBaseline = true
	case word == "family":
		p.at += len(word)
		f.families = readFamilies(p)
	case slices.Contains(formulaObjects, calledFunction(line)):
		f.addObjects(p.parseAll("formula objects are added with +, as in bf(y ~ x) + poisson()"))
	case slices.Contains(fitFunctions, calledFunction(line)):
		fail(at, "give the formula without %s(…); --family, --prior and --data take the other arguments", calledFunction(line))
	case word == "prior" && slices.Contains([]string{"prior", "set_prior", "c"}, calledFunction(rest)):
		fail(at, "brms's prior(…) is not supported: write NAME ~ DISTRIBUTION, as in b ~ normal(0, 1) for class b")
	case word == "prior" && slices.Contains([]string{autoscaledPriors, bambiPriors},
		strings.ToLower(strings.TrimSpace(rest))):
		f.defaults = strings.ToLower(strings.TrimSpace(rest))
	case word == "prior":
		name, _, ok := strings.Cut(rest, "~")
		if !ok {
			fail(at, "a prior is written NAME ~ DISTRIBUTION, as in price ~ Normal(0, 1); the rules for default priors are autoscale and bambi")
		}
		p.at += tilde + 1
		f.priors = append(f.priors,
			priorSpec{strings.TrimSpace(name), at + len("prior "), p.parseAll("a prior is one distribution")})
	case word == "levels":
		f.orders = append(f.orders, readOrder(p, rest))
	case tilde < 0:
		fail(at, "a formula has a ~ between the response and its predictors: y ~ x; other lines begin with family, prior or levels")
	default:
		left := (&parser{text: p.text[:at+tilde],
			at: at}).parseAll("the response comes before ~; put `a name` with spaces in backticks")
		p.at += tilde + 1
		f.statements = append(f.statements,
			statement{left: left, right: p.parseAll("terms are added with +; put `a name` with spaces in backticks")})
	}
}

// readFamilies parses the text after "family".
func readFamilies(p *parser) (all []*node) {
	p.accept("=")
	for all = []*node{plainFamily(p.expression(0))}; p.accept(","); {
		all = append(all, plainFamily(p.expression(0)))
	}
	if p.space(); p.at < len(p.text) {
		fail(p.at, "a family is written as poisson, or with its link as bernoulli(probit)")
	}
	return all
}

// readOrder parses the text after "levels": taste = bad|fair|good, or c("bad", …) for levels that contain a | or a
// semicolon.
func readOrder(p *parser, text string) levelOrder {
	name, rest, ok := strings.Cut(text, "=")
	at := p.at + len("levels ")
	o, all := levelOrder{column: strings.Trim(name, " `"), at: at}, strings.Split(rest, "|")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	if strings.HasPrefix(all[0], "c(") {
		p.at = at + len([]rune(name)) + 1
		all = p.parseAll("levels are one list").words()
	}
	for _, level := range all {
		if ok = ok && level != ""; slices.Contains(o.levels, level) {
			fail(at, "the levels of %s have %q twice", o.column, level)
		}
		o.levels = append(o.levels, level)
	}
	if !ok {
		fail(at, "levels are written COLUMN = FIRST|SECOND|…, as in taste = bad|fair|good")
	}
	return o
}

// recovered, when deferred, turns a formulaError panic into an error that quotes the line with a caret.
func (f *Formula) recovered(err *error) {
	r := recover()
	m, ok := r.(*formulaError)
	switch {
	case r == nil:
	case !ok:
		panic(r)
	case m.at < 0:
		*err = m.err
	default:
		all := []rune(f.Text)
		before, after := string(all[:min(m.at, len(all))]), string(all[min(m.at, len(all)):])
		lead := []rune(before[strings.LastIndexByte(before, '\n')+1:])
		after, _, _ = strings.Cut(after, "\n")
		trail := []rune(after)
		const before80, after80 = 44, 24 // so that a terminal does not wrap the line
		if len(lead)+len(trail) > before80+after80 {
			if len(lead) > before80 {
				lead = append([]rune("…"), lead[len(lead)-before80:]...)
			}
			if len(trail) > after80 {
				trail = append(trail[:after80], '…')
			}
		}
		*err = fmt.Errorf("%w\n  %s%s\n  %s^", m.err, string(lead), string(trail), strings.Repeat(" ", len(lead)))
	}
}

// TargetAccept returns the target acceptance rate that the model needs, or 0 for the default. Standard deviations that
// may be near 0 form a funnel and need smaller steps; otherwise some runs have a few divergences.
func (f *Formula) TargetAccept() float64 {
	var narrows func(n *node) bool
	narrows = func(n *node) bool {
		if n.op == "call" {
			return n.isCall(smoothCalls...) || n.isCall("me") || n.isCall(fieldCalls...) ||
				n.isCall("cs") && slices.ContainsFunc(n.args, narrows)
		}
		return n.op == "|" || n.op == "||" || slices.ContainsFunc(n.args, narrows)
	}
	if slices.ContainsFunc(f.statements, func(s statement) bool { return narrows(s.right) }) {
		return settings.FunnelTargetAccept
	}
	return 0
}

// Name returns the name of the model, which is that of its first response.
func (f *Formula) Name() string {
	n := f.statements[0].left
	for len(n.args) > 0 {
		n = n.args[0]
	}
	name := strings.Map(func(r rune) rune {
		if r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r)) || r == '_' {
			return r
		}
		return '-'
	}, n.String())
	if name = strings.Trim(name, "-_"); name == "" {
		return "formula"
	}
	return name[:min(len(name), 48)]
}
