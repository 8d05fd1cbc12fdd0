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

// variable is one of the program's.
type variable struct {
	*syntax.Declaration
	block     *syntax.Block
	code      string           // what stands for it in Go, "" as long as it has no value
	rows      bool             // it is declared in a loop, and has a value for each row
	number    bool             // it is an int of Go
	counts    bool             // it is that of a tensor.For
	argument  bool             // of a function: its sizes are not declared
	lost      bool             // a statement that gives it its value is left out
	prior     *syntax.Tilde    // of a parameter
	loop      *syntax.For      // in which that stands, if in one
	statement syntax.Statement // that, or the prior
	open      bool             // its site is being written
}

// writer writes one model.
type writer struct {
	*syntax.Program
	vars   map[string]*variable
	lines  []string
	loop   *syntax.For               // whose steps are written as one
	done   map[syntax.Statement]bool // priors that have become sites
	sizes  map[string]string         // Go for ints of the data that columns show
	groups map[string]string         // columns of groups, by the ints that say how many there are
	sites  map[string]int

	when  code   // the conditions under which statements count; no text for none
	depth int    // of braces in Go
	sum   string // the variable that is added to in the place of factors, within braces

	functions *functions
	function  *syntax.Function // that is written, nil for the model
	early     []early
}

func newWriter(p *syntax.Program) *writer {
	return &writer{
		Program: p, vars: map[string]*variable{}, done: map[syntax.Statement]bool{}, sizes: map[string]string{}, groups: map[string]string{}, sites: map[string]int{},
		functions: &functions{},
	}
}

func (w *writer) variables() []*variable { return slices.Collect(maps.Values(w.vars)) }

// Source returns the main package of a program that has been checked. name is that of its file, without the ending.
func Source(p *syntax.Program, name string) ([]byte, error) {
	w, fields := newWriter(p), ""
	if refusal := w.try(func() { fields = w.data(); w.model() }); refusal != nil {
		return nil, refusal
	}
	model := exported(name)
	body := fmt.Sprintf("// %[1]sData are the data: a field a column.\ntype %[1]sData struct {\n%[2]s}\n\n// %[1]s is the model of %[3]s.stan.\n"+
		"func %[1]s(c *model.Context, d %[1]sData) {\n%[4]s\n}\n\n", model, fields, name, strings.Join(withoutUnused(w.lines), "\n"))
	for _, f := range w.functions.list {
		body += f.text
	}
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
	return format.Source(fmt.Appendf(nil, "package main\n\nimport (\n%s)\n\n%sfunc main() { drey.Main(%s) }\n", imports, body, model))
}

var packages = []string{"dist", "gp", "model", "ode", "tensor", "tensor/linalg"}

const module = "github.com/drey-sampler/drey"

// refuse panics with what can't be written.
func refuse(at syntax.Place, what string, args ...any) {
	panic(syntax.Errorf(at, "%s can't be converted: write this by hand, or run the program as it is", fmt.Sprintf(what, args...)))
}

func statementsOf(b *syntax.Block) []syntax.Statement {
	if b == nil {
		return nil
	}
	return b.Statements
}

func (w *writer) say(format string, args ...any) {
	w.lines = append(w.lines, fmt.Sprintf(format, args...))
}

// model writes the body of the function.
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

// block writes the statements of a block, and records the variables of those that the output has.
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
	if t := d.Type; w.vars[d.Name].block == w.TransformedParameters && (t.Low != nil || t.High != nil || t.Set != "") {
		w.say("// Stan rejects parameters for which %s is not as it is declared. This doesn't.", d.Name)
	}
	w.say("c.Deterministic(%q, %s)", d.Name, w.name(d.Place, d.Name).text)
}

// generated writes the generated quantities that it can. A Go model needs no lines for predictions and for the log likelihood, which most of the others are.
func (w *writer) generated() {
	lose := func(s syntax.Statement) bool {
		switch s := s.(type) {
		case *syntax.Declaration:
			w.vars[s.Name] = &variable{Declaration: s, lost: true}
		case *syntax.Assignment:
			for _, name := range namesIn(s.To) {
				if v := w.vars[name]; v != nil && v.block == w.GeneratedQuantities {
					v.lost = true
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
		w.say("// Left out: %s. %s", strings.Join(left, ", "), why)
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
		v := &variable{Declaration: s, block: b, rows: w.loop != nil}
		if s.Type.Type().Split() != nil {
			refuse(s.Place, "a tuple or a complex number")
		}
		if w.vars[s.Name] = v; s.Value != nil {
			w.set(v, w.expr(s.Value))
		}
	case *syntax.Assignment:
		w.assign(s)
	case *syntax.Tilde:
		w.density(s)
	case *syntax.Increment:
		if t := asTilde(s); t != nil {
			w.density(t)
		} else {
			x := w.expr(s.Value)
			if x.rows && !s.Value.Type().Scalar() {
				refuse(s.Place, "a vector in each step of a loop")
			}
			w.factor(s.Place, x)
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
		w.returns(s.Place, w.expr(s.Value))
	case *syntax.Telling:
		if s.What != "print" {
			w.rejects(s.Place)
		}
	case *syntax.While, *syntax.Jump:
		refuse(s.At(), "a while, break or continue")
	default:
		refuse(s.At(), "this statement")
	}
}

func fromOne(s *syntax.For) bool {
	n, ok := s.From.(*syntax.Number)
	return ok && n.Value == 1
}

// fresh returns a name for a variable in Go that nothing else has.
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

// exported returns a name as Go has it: SigmaY for sigma_y.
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

// withoutUnused returns lines without the variables that nothing reads, which Go doesn't allow.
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
