package stan

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/cost"
)

// This file estimates the share of each profile block in a gradient. The compiler fuses operations across statements,
// so a block has no time of its own to measure. Instead its arithmetic is counted in the traced log density, which
// reverse mode multiplies by a small constant (Griewank and Walther 2008, "Evaluating Derivatives").

// profiler records which instructions were traced inside each profile block.
type profiler struct {
	blocks map[string][]span // by name
	scans  []copiedScan
}

// span is an open interval of instruction IDs.
type span struct{ from, to int }

func (s span) has(n *tensor.Node) bool { return s.from < n.ID && n.ID < s.to }

// copiedScan is the body of a scan, with the instructions that it was copied to.
type copiedScan struct {
	span
	body *tensor.Region
}

// mark returns the ID of a new, unused instruction if the program is being profiled.
func (m *interpreter) mark() int {
	if m.profiler == nil {
		return 0
	}
	return m.state.Trace.Add(m.state.Trace).Node().ID
}

// block runs a block in a new scope.
func (m *interpreter) block(s *syntax.Block, then *continuation) outcome {
	run := func() outcome { return m.run(s.Statements, then) }
	if s.Profile == "" || m.profiler == nil || m.opaque > 0 {
		return m.scoped(run)
	}
	from := m.mark()
	out := m.scoped(run)
	m.profiler.blocks[s.Profile] = append(m.profiler.blocks[s.Profile], span{from, m.mark()})
	return out
}

// Profiles returns a line for each name of a profile block, with its share of the gradient's operations.
func (d *Debugger) Profiles() (lines []string, err error) {
	var blocks []*syntax.Block
	anyStatement(d.b.tree, func(s syntax.Statement) bool {
		b, ok := s.(*syntax.Block)
		if ok && b.Profile != "" && !slices.ContainsFunc(blocks, func(a *syntax.Block) bool { return a.Profile == b.Profile }) {
			blocks = append(blocks, b)
		}
		return false
	})
	if blocks == nil {
		return nil, nil
	}
	p := &profiler{blocks: map[string][]span{}}
	f, err := d.b.traceDensity(func(m *interpreter) { m.profiler = p })
	if err != nil {
		return nil, err
	}
	nodes := differentiated(f.Body)
	for _, b := range blocks {
		share := "not counted: it is outside the log density, or inside a solver or a loop of unknown length"
		if spans := p.blocks[b.Profile]; spans != nil {
			share = fmt.Sprintf("%.0f%%", 100*p.share(nodes, spans))
		}
		lines = append(lines, fmt.Sprintf("%s (%s): %s", b.Profile, b.Place(), share))
	}
	return lines, nil
}

// traceDensity traces the log density, without Jacobians, as a function of one placeholder for all parameters. prepare
// configures the interpreter.
func (b *boundProgram) traceDensity(prepare func(*interpreter)) (*tensor.Func, error) {
	var problem error
	f, err := tensor.Trace("stan", tensor.F64, []tensor.Param{{Name: "any", DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		h := &sumHandler{dryRunHandler{in[0]}, tensor.In(in[0], 0.0)}
		m := b.newInterpreter(&values.State{Float: tensor.F64, Trace: in[0]})
		prepare(m)
		problem = m.catch(func() {
			m.logDensity(b, h)
			m.emitSites(b, h)
		})
		return []tensor.Value{h.sum}
	})
	if problem != nil {
		return nil, problem
	}
	return f, err
}

// share returns the fraction of the operations of nodes that were traced within the spans.
func (p *profiler) share(nodes []*tensor.Node, spans []span) float64 {
	inScans := make([]float64, len(p.scans))
	for i, s := range p.scans {
		inScans[i] = (&profiler{scans: p.scans[:i]}).share(s.body.Nodes, spans)
	}
	inside, total := 0.0, 0.0
	for _, n := range nodes {
		count := operations(n)
		total += count
		if slices.ContainsFunc(spans, func(s span) bool { return s.has(n) }) {
			inside += count
		} else if i := slices.IndexFunc(p.scans, func(s copiedScan) bool { return s.has(n) }); i >= 0 {
			inside += count * inScans[i]
		}
	}
	return inside / max(total, 1)
}

// differentiated returns the instructions of a function's body that depend on its parameter and that its result needs.
func differentiated(body *tensor.Region) (nodes []*tensor.Node) {
	operands := func(n *tensor.Node) []tensor.Value {
		in := slices.Clone(n.In)
		for _, r := range n.Regions {
			in = append(in, r.Captures()...)
		}
		return in
	}
	varies := map[*tensor.Node]bool{body.Params[0].Node(): true}
	for _, n := range body.Nodes {
		varies[n] = slices.ContainsFunc(operands(n), func(v tensor.Value) bool { return varies[v.Node()] })
	}
	needed := map[*tensor.Node]bool{body.Results[0].Node(): true}
	for _, n := range slices.Backward(body.Nodes) {
		if needed[n] && varies[n] {
			nodes = append(nodes, n)
			for _, v := range operands(n) {
				needed[v.Node()] = true
			}
		}
	}
	return nodes
}

// operations counts the operations on single elements of an instruction and its regions. A loop of unknown length
// counts as one iteration.
func operations(n *tensor.Node) float64 {
	switch {
	case n.Op == tensor.OpReshape, n.Op == tensor.OpBroadcast, n.Op == tensor.OpSlice, n.Op == tensor.OpStopGradient:
		return 0
	case n.Op == tensor.OpTake, n.Op == tensor.OpDynamicSlice: // these don't touch the rest of the array
		return float64(tensor.NumElements(n.Shape))
	case n.Op == tensor.OpDynamicUpdate:
		return float64(tensor.NumElements(n.In[1].Shape()))
	case !n.Op.HasRegions():
		return cost.Of(n)
	}
	sum := 0.0
	for _, r := range n.Regions {
		for _, inner := range r.Nodes {
			sum += operations(inner)
		}
	}
	if n.Op == tensor.OpScan {
		sum *= float64(n.Attr.Length)
	}
	return sum
}
