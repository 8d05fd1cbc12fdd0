package stan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file says which instructions of the log density belong to each line or profile block, so that package check can time
// them. A scan is rearranged after its body is traced, so the places inside it divide its instructions by estimated cost.

// profiler records the place at which each instruction was traced. Its hooks do nothing if it is nil.
type profiler struct {
	blocks  map[string]string // the labels of profile blocks by name; nil if the places are lines
	labels  []string
	anchor  tensor.Value // any scalar of the trace
	spans   []span       // in the order of their IDs
	paused  int          // the number of enclosing solvers, which trace their functions apart
	divided map[division]meter.Shares
}

// span describes the instructions from an ID up to the next span.
type span struct {
	from   int
	shares meter.Shares
	source *tensor.Region // the body that they were copied from, or nil
}

// begin starts a span, and returns a function that continues the enclosing one.
func (p *profiler) begin(s span) (end func()) {
	start := func(s span) {
		s.from = p.anchor.Add(p.anchor).Node().ID
		p.spans = append(p.spans, s)
	}
	outer := p.current()
	start(s)
	return func() { start(outer) }
}

func (p *profiler) current() span { return p.spans[len(p.spans)-1] }

func (p *profiler) records() bool { return p != nil && p.paused == 0 }

// line attributes instructions to a line until end is called. Statements that the compiler makes up may have none.
func (p *profiler) line(pos syntax.Pos) (end func()) {
	if !p.records() || p.blocks != nil || pos.Line == 0 {
		return func() {}
	}
	label := pos.Place()
	if !slices.Contains(p.labels, label) {
		p.labels = append(p.labels, label)
	}
	return p.begin(span{shares: meter.Shares{label: 1}})
}

// copying attributes instructions to the body of a scan or a branch until end is called.
func (p *profiler) copying(body *tensor.Region) (end func()) {
	if !p.records() {
		return func() {}
	}
	return p.begin(span{shares: p.current().shares, source: body})
}

// pause leaves all instructions to the current place until end is called.
func (p *profiler) pause() (end func()) {
	if p == nil {
		return func() {}
	}
	p.paused++
	return func() { p.paused-- }
}

// block runs a block in a new scope.
func (m *interpreter) block(s *syntax.Block, then *continuation) outcome {
	if p := m.profiler; p.records() && p.blocks[s.Profile] != "" {
		shares := meter.Shares{p.blocks[s.Profile]: 1}
		maps.Copy(shares, p.current().shares)
		defer p.begin(span{shares: shares})()
	}
	return m.scoped(func() outcome { return m.run(s.Statements, then) })
}

// Lines attributes the log density, without Jacobians, to the lines of the innermost statements.
func (d *Debugger) Lines(manifest *model.Manifest) (*meter.Attribution, error) {
	return d.b.traceDensity(manifest, &profiler{})
}

// Profiles attributes it to the profile blocks, labelled by name and first place. It returns nil if there are none.
func (d *Debugger) Profiles(manifest *model.Manifest) (*meter.Attribution, error) {
	p := &profiler{blocks: map[string]string{}}
	anyStatement(d.b.tree, func(s syntax.Statement) bool {
		if b, ok := s.(*syntax.Block); ok && b.Profile != "" && p.blocks[b.Profile] == "" {
			p.blocks[b.Profile] = fmt.Sprintf("%s (%s)", b.Profile, b.Place())
			p.labels = append(p.labels, p.blocks[b.Profile])
		}
		return false
	})
	if p.labels == nil {
		return nil, nil
	}
	return d.b.traceDensity(manifest, p)
}

// traceDensity traces the log density under a profiler.
func (b *boundProgram) traceDensity(manifest *model.Manifest, p *profiler) (*meter.Attribution, error) {
	p.spans = []span{{}}
	p.divided = map[division]meter.Shares{}
	var problem error
	params := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{manifest.Dimension}}}
	f, err := tensor.Trace("stan", tensor.F64, params, func(in []tensor.Value) []tensor.Value {
		h := &sumHandler{positionHandler{dryRunHandler{in[0].Sum()}, in[0], manifest}, tensor.In(in[0], 0.0)}
		m := b.newInterpreter(&values.State{Float: tensor.F64, Trace: h.any})
		m.profiler = p
		p.anchor = h.any
		problem = m.catch(func() {
			m.logDensity(b, h)
			m.emitSites(b, h)
		})
		return []tensor.Value{h.sum}
	})
	if err := cmp.Or(problem, err); err != nil {
		return nil, err
	}
	shares := func(n *tensor.Node) meter.Shares { return p.sharesOf(n, true) }
	return &meter.Attribution{Density: f, Labels: p.labels, Shares: shares, Origins: p.origins}, nil
}

func (p *profiler) spanOf(n *tensor.Node) span {
	return p.spans[sort.Search(len(p.spans), func(i int) bool { return p.spans[i].from > n.ID })-1]
}

// origins implements meter.Attribution.Origins. A copy may stem from any instruction of its kind in its source.
func (p *profiler) origins(n *tensor.Node) (labels []string) {
	s := p.spanOf(n)
	if s.source == nil {
		return slices.Sorted(maps.Keys(s.shares))
	}
	for _, outer := range s.source.Nodes {
		meter.Walk(outer, func(original *tensor.Node) bool {
			if original.Op == n.Op && original.Attr.Name == n.Attr.Name {
				labels = append(labels, p.origins(original)...)
			}
			return !meter.IsODESolver(original)
		})
	}
	slices.Sort(labels)
	return slices.Compact(labels)
}

// division selects the instructions of a loop's body whose places divide another instruction's time.
type division struct {
	body         *tensor.Region
	carries      int
	open, closed bool // whether those with, and those without, a While take part
	alone        bool // no enclosing loop vectorises them
}

func hasWhile(n *tensor.Node) bool {
	return n.Op == tensor.OpWhile || slices.ContainsFunc(n.Regions, func(r *tensor.Region) bool { return r.Contains(tensor.OpWhile) })
}

// sharesOf returns the fraction of an instruction that belongs to each place. See division for alone.
func (p *profiler) sharesOf(n *tensor.Node, alone bool) meter.Shares {
	s := p.spanOf(n)
	d := division{open: hasWhile(n), closed: true, alone: alone}
	switch {
	case s.source != nil:
		d.body, d.carries = s.source, max(0, len(s.source.Params)-1)
		d.closed = !d.open || n.Op == tensor.OpScan || n.Op == tensor.OpCond // a vectorised solver is timed on its own
	case n.Op == tensor.OpWhile:
		d.body, d.carries = n.Regions[1], len(n.In)
	default:
		return s.shares
	}
	if p.divided[d] == nil {
		p.divided[d] = p.divide(d)
	}
	if len(p.divided[d]) == 0 {
		return s.shares
	}
	return p.divided[d]
}

// divide returns the places' shares of the estimated cost of the selected instructions.
func (p *profiler) divide(d division) meter.Shares {
	inputs := d.body.Params
	if len(inputs) == 0 { // a branch
		inputs = d.body.Captures()
	}
	varying := between(d.body, inputs, d.body.Results) // the others are hoisted or removed
	recurrent := between(d.body, d.body.Params[:d.carries], d.body.Results[:d.carries])
	shares, total := meter.Shares{}, 0.0
	for _, n := range d.body.Nodes {
		selected := d.closed
		if hasWhile(n) {
			selected = d.open
		}
		waits := d.alone && recurrent[n]
		assumptions := workload.Profile
		if waits {
			assumptions = workload.Recurrence
		}
		cost := assumptions.Of(n)
		if !selected || !varying[n] || cost == 0 {
			continue
		}
		total += cost
		for label, share := range p.sharesOf(n, waits) {
			shares[label] += float64(cost * share)
		}
	}
	for label := range shares {
		shares[label] /= total
	}
	return shares
}

// between returns the instructions of a region that lie on a path from some of its values to others.
func between(r *tensor.Region, from, to []tensor.Value) map[*tensor.Node]bool {
	reached, needed := map[*tensor.Node]bool{}, map[*tensor.Node]bool{}
	for _, v := range from {
		reached[v.Node()] = true
	}
	operands := make([][]tensor.Value, len(r.Nodes))
	for i, n := range r.Nodes {
		operands[i] = n.Inputs()
		reached[n] = slices.ContainsFunc(operands[i], func(v tensor.Value) bool { return reached[v.Node()] })
	}
	need := func(list []tensor.Value) {
		for _, v := range list {
			needed[v.Node()] = reached[v.Node()]
		}
	}
	need(to)
	for i, n := range slices.Backward(r.Nodes) {
		if needed[n] {
			need(operands[i])
		}
	}
	return needed
}
