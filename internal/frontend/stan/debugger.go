package stan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/pedantic"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/model"
)

// Debugger describes a program with its data in terms of its own lines: its loops (here), what it prints and rejects
// (watch.go), and the cost of its lines and profile blocks (profile.go).
type Debugger struct{ b *boundProgram }

// New is Function().New that also returns the model's debugger.
func (p *Program) New(precision model.Precision, name string, data model.Data) (*model.Model, *Debugger, error) {
	var d *Debugger
	m, err := p.function(func(b *boundProgram) {
		if d == nil { // later calls bind new data for predictions
			d = &Debugger{b}
		}
	}).New(precision, name, data)
	return m, d, err
}

// Files returns the names of the program's files, as the limits of its while loops index them.
func (d *Debugger) Files() []string { return d.b.source.Files() }

// Rejects reports whether a reject or fatal_error may run after transformed data.
func (d *Debugger) Rejects() bool {
	return anyStatement(d.b.tree, func(s syntax.Statement) bool {
		p, ok := s.(*syntax.PrintStmt)
		return ok && p.Keyword != "print"
	})
}

// Pedantic returns warnings like those of stanc --warn-pedantic.
func (p *Program) Pedantic() []string { return pedantic.Warnings(p.tree) }

// How a loop runs.
const (
	runsVectorized = "vectorised"
	runsAsScan     = "sequential, compiled once"
	runsUnrolled   = "unrolled"
	runsAsWhile    = "sequential, compiled once; its length depends on parameters or random numbers"
)

// loopRun records how a loop ran when it was traced.
type loopRun struct {
	pos        syntax.Pos
	how        string
	iterations int    // over all lanes; 0 if unknown
	reason     string // why it is not vectorized
}

// noteLoop records how a loop runs. Loops in transformed data leave nothing in the compiled program, and are skipped.
func (m *interpreter) noteLoop(r loopRun) {
	if m.state.Trace.IsValid() {
		m.loopRuns = append(m.loopRuns, r)
	}
}

// Loops returns a line for each loop that is reached after transformed data, and each way in which it runs.
func (d *Debugger) Loops() (lines []string) {
	runs := slices.Clone(d.b.loopRuns)
	slices.SortStableFunc(runs, compareRuns)
	for len(runs) > 0 {
		r, copies := runs[0], 1
		for ; copies < len(runs) && compareRuns(r, runs[copies]) == 0; copies++ {
			r.iterations, r.reason = r.iterations+runs[copies].iterations, cmp.Or(r.reason, runs[copies].reason)
		}
		runs = runs[copies:]
		line := r.pos.Place() + ": " + r.how
		switch {
		case r.iterations == 1:
			line += ", 1 iteration"
		case r.iterations > 1:
			line += fmt.Sprintf(", %d iterations", r.iterations)
		}
		if copies > 1 {
			line += fmt.Sprintf(" in %d copies", copies)
		}
		if r.reason != "" {
			line += ": " + r.reason
		}
		lines = append(lines, line)
	}
	return lines
}

func compareRuns(a, b loopRun) int {
	return cmp.Or(cmp.Compare(a.pos.File, b.pos.File), a.pos.Line-b.pos.Line, a.pos.Column-b.pos.Column, cmp.Compare(a.how, b.how))
}

// anyStatement calls f for the statements that may run after transformed data, until it returns true.
func anyStatement(p *syntax.Program, f func(syntax.Statement) bool) (found bool) {
	var blocks []*syntax.Block
	for _, function := range p.Functions {
		blocks = append(blocks, function.Body)
	}
	for _, b := range append(blocks, p.TransformedParameters, p.Model, p.GeneratedQuantities) {
		if b != nil {
			syntax.Walk(b, func(s syntax.Statement) bool {
				found = found || f(s)
				return !found
			})
		}
	}
	return found
}
