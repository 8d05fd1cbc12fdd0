package convert

import (
	"fmt"
	"go/format"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// variable is a variable of the Stan program.
type variable struct {
	*syntax.Declaration
	block       *syntax.Block
	code        string           // its Go expression; "" until it has a value
	perRow      bool             // declared in a vectorized loop, so it has a value per row
	isGoInt     bool             // a Go int rather than a Value
	isLoopIndex bool             // the index of a tensor.For
	argument    bool             // a function's argument, whose sizes are not declared
	omitted     bool             // a statement that assigns it was left out
	prior       *syntax.Tilde    // for a parameter
	loop        *syntax.For      // the loop around the prior, if any
	statement   syntax.Statement // that loop, or else the prior
	inProgress  bool             // its site is being written
}

// writer writes the Go source of one model or function.
type writer struct {
	*syntax.Program
	vars   map[string]*variable
	lines  []string
	loop   *syntax.For               // the loop being vectorized
	done   map[syntax.Statement]bool // priors that have become sites
	sizes  map[string]string         // Go code for the ints in the data that are sizes of columns
	groups map[string]string         // grouping columns, by the int that counts their levels
	sites  map[string]int

	mask        code   // the conditions that guard the current statement; empty text for none
	depth       int    // nesting of Go braces
	accumulator string // inside braces, the variable that collects terms instead of factors

	functions    *functions
	function     *syntax.Function // the function being written; nil for the model
	earlyReturns []earlyReturn
}

func newWriter(p *syntax.Program) *writer {
	return &writer{
		Program: p, vars: map[string]*variable{}, done: map[syntax.Statement]bool{}, sizes: map[string]string{}, groups: map[string]string{}, sites: map[string]int{},
		functions: &functions{},
	}
}

func (w *writer) variables() []*variable { return slices.Collect(maps.Values(w.vars)) }

// Source returns a Go main package for a type-checked program. name is the program's file name without its extension.
func Source(p *syntax.Program, name string) ([]byte, error) {
	w, fields := newWriter(p), ""
	if refusal := w.try(func() { fields = w.data(); w.model() }); refusal != nil {
		return nil, refusal
	}
	model := exported(name)
	body := fmt.Sprintf("// %[1]sData is the data, with one field per variable.\ntype %[1]sData struct {\n%[2]s}\n\n// %[1]s is the model of %[3]s.stan.\n"+
		"func %[1]s(c *model.Context, d %[1]sData) {\n%[4]s\n}\n\n", model, fields, name, strings.Join(withoutUnused(w.lines), "\n"))
	for _, f := range w.functions.list {
		body += f.text
	}
	helpers := helpersOf(body)
	body += helpers
	uses := func(pkg string) bool { return regexp.MustCompile(`\b` + path.Base(pkg) + `\.[A-Z]`).MatchString(body) }
	imports := fmt.Sprintf("%q\n", module)
	if uses("math") {
		imports = "\"math\"\n\n" + imports
	}
	for _, pkg := range packages {
		if uses(pkg) {
			imports += fmt.Sprintf("%q\n", module+"/pkg/"+pkg)
		}
	}
	if helpers != "" {
		imports += fmt.Sprintf("%q\n", module+"/pkg/tensor/special")
	}
	return format.Source(fmt.Appendf(nil, "package main\n\nimport (\n%s)\n\n%sfunc main() { drey.Main(%s) }\n", imports, body, model))
}

var packages = []string{"dist", "gp", "model", "ode", "tensor", "tensor/linalg"}

const module = "github.com/drey-sampler/drey"

// refuse panics with an error that names a construct that can't be converted.
func refuse(at syntax.Pos, what string, args ...any) {
	panic(syntax.Errorf(at, "%s can't be converted: write this by hand, or run the program as it is", fmt.Sprintf(what, args...)))
}

func statementsOf(b *syntax.Block) []syntax.Statement {
	if b == nil {
		return nil
	}
	return b.Statements
}

func (w *writer) emit(format string, args ...any) {
	w.lines = append(w.lines, fmt.Sprintf(format, args...))
}

// model writes the body of the model function.
func (w *writer) model() {
	w.block(w.TransformedData)
	for _, s := range statementsOf(w.Parameters) {
		d := s.(*syntax.Declaration)
		w.vars[d.Name] = &variable{Declaration: d, block: w.Parameters}
	}
	w.findPriors()
	for _, s := range statementsOf(w.Parameters) {
		if v := w.vars[s.(*syntax.Declaration).Name]; v.prior == nil || w.ready(v.prior, true) {
			w.sample(v)
		}
	}
	w.block(w.TransformedParameters)
	for _, s := range statementsOf(w.Parameters) {
		w.sample(w.vars[s.(*syntax.Declaration).Name])
	}
	w.block(w.Model)
	w.generated()
}

// block writes the statements of a block, and records its variables if they are transformed parameters.
func (w *writer) block(b *syntax.Block) {
	for _, s := range statementsOf(b) {
		w.statement(s, b)
	}
	if b == w.TransformedParameters {
		for _, s := range statementsOf(b) {
			w.record(s)
		}
	}
}

func (w *writer) record(s syntax.Statement) {
	d, ok := s.(*syntax.Declaration)
	if !ok {
		return
	}
	if t := d.Type; w.vars[d.Name].block == w.TransformedParameters && (t.Lower != nil || t.Upper != nil || t.Constraint != "") {
		w.emit("// Stan rejects parameters for which %s is not as it is declared. This doesn't.", d.Name)
	}
	w.emit("c.Deterministic(%q, %s)", d.Name, w.name(d.Pos, d.Name).text)
}

// generated writes the generated quantities that can be converted. Most of the others are predictions and log
// likelihoods, for which a Go model needs no code.
func (w *writer) generated() {
	lose := func(s syntax.Statement) bool {
		switch s := s.(type) {
		case *syntax.Declaration:
			w.vars[s.Name] = &variable{Declaration: s, omitted: true}
		case *syntax.Assignment:
			for _, name := range namesIn(s.LHS) {
				if v := w.vars[name]; v != nil && v.block == w.GeneratedQuantities {
					v.omitted = true
				}
			}
		}
		return true
	}
	var left []string
	for _, s := range statementsOf(w.GeneratedQuantities) {
		if d, ok := s.(*syntax.Declaration); ok && d.Name == "log_lik" || w.try(func() { w.statement(s, w.GeneratedQuantities) }) != nil {
			syntax.Walk(s, lose)
		}
	}
	for _, s := range statementsOf(w.GeneratedQuantities) {
		if d, ok := s.(*syntax.Declaration); ok && w.try(func() { w.record(s) }) != nil {
			left = append(left, d.Name)
		}
	}
	why := "drey predict and drey loo need a c.Observe in the place of the factor."
	if slices.ContainsFunc(w.lines, func(line string) bool { return strings.Contains(line, ".Observe(") }) {
		why = "drey predict draws what is observed, and drey loo needs no log_lik."
	}
	if left != nil {
		w.emit("// Left out: %s. %s", strings.Join(left, ", "), why)
	}
}

func namesIn(e syntax.Expr) (names []string) {
	for _, child := range syntax.Children(e) {
		names = append(names, namesIn(child)...)
	}
	return append(names, nameOf(e))
}

func (w *writer) statement(s syntax.Statement, b *syntax.Block) {
	if w.done[s] {
		return
	}
	switch s := s.(type) {
	case *syntax.Declaration:
		v := &variable{Declaration: s, block: b, perRow: w.loop != nil}
		if s.Type.Type().PartTypes() != nil {
			refuse(s.Pos, "a tuple or a complex number")
		}
		if w.vars[s.Name] = v; s.Value != nil {
			w.set(v, w.expr(s.Value))
		}
	case *syntax.Assignment:
		w.assign(s)
	case *syntax.Tilde:
		w.density(s)
	case *syntax.TargetIncrement:
		if t := asTilde(s); t != nil {
			w.density(t)
		} else {
			x := w.expr(s.Value)
			if x.perRow && !s.Value.Type().IsScalar() {
				refuse(s.Pos, "a vector in each step of a loop")
			}
			w.factor(s.Pos, x)
		}
	case *syntax.Block:
		for _, x := range s.Statements {
			w.statement(x, b)
		}
	case *syntax.For:
		w.forLoop(s, b)
	case *syntax.If:
		w.branch(s, b)
	case *syntax.Return:
		w.returnStmt(s.Pos, w.expr(s.Value))
	case *syntax.PrintStmt:
		if s.Keyword != "print" {
			w.reject(s.Pos)
		}
	case *syntax.While, *syntax.BreakOrContinue:
		refuse(s.Position(), "a while, break or continue")
	default:
		refuse(s.Position(), "this statement")
	}
}

func startsAtOne(s *syntax.For) bool {
	n, ok := s.From.(*syntax.Number)
	return ok && n.Value == 1
}

// fresh returns an unused Go variable name.
func (w *writer) fresh(name string) string {
	out := exported(name)
	out = strings.ToLower(out[:1]) + out[1:]
	if token.IsKeyword(out) || slices.Contains(strings.Fields("c d dist gp linalg math model ode tensor drey nil float64 int time state"), out) || strings.HasPrefix(out, "stan") {
		out += "_"
	}
	for n, stem := 2, out; w.sites["go "+out] > 0; n++ {
		out = fmt.Sprint(stem, n)
	}
	w.sites["go "+out]++
	return out
}

// exported returns the exported Go form of a name: SigmaY for sigma_y.
func exported(name string) string {
	var out string
	for part := range strings.FieldsFuncSeq(name, func(c rune) bool { return c > unicode.MaxASCII || !unicode.IsLetter(c) && !unicode.IsDigit(c) }) {
		out += strings.ToUpper(part[:1]) + part[1:]
	}
	if out == "" || unicode.IsDigit(rune(out[0])) {
		return "Model" + out
	}
	return out
}

// withoutUnused removes the declarations of unused variables, which Go doesn't allow.
func withoutUnused(lines []string) []string {
	quoted := regexp.MustCompile(`"[^"]*"|//.*|^\w+ = `)
	for i, line := range slices.Backward(lines) {
		name, value, ok := strings.Cut(line, " := ")
		if !ok || !token.IsIdentifier(name) {
			continue
		}
		read, set := regexp.MustCompile(`(^|[^\w.])`+name+`\b`), false
		if slices.ContainsFunc(lines[i+1:], func(later string) bool {
			set = set || strings.HasPrefix(later, name+" = ")
			return read.MatchString(quoted.ReplaceAllString(later, ""))
		}) {
			continue
		}
		switch {
		case set:
			lines[i] += "\n_ = " + name
		case strings.HasPrefix(value, "c."):
			lines[i] = value
		default:
			lines[i] = ""
		}
	}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}
