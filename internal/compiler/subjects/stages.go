package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stage is a set of instructions that the parts of a batch run without waiting for each other. Often one stage has both
// the forward and the reverse pass. There are more if something in between mixes subjects, or can't be divided.
type stage struct {
	*batch
	nodes    []*tensor.Node
	exported map[tensor.Value]bool // their results that are read outside the stage; set by traffic
}

// round is a step of the divided program: instructions that run as before, and then stages.
type round struct {
	serial []*tensor.Node
	stages []*stage
}

// schedule orders the body in rounds. It removes the stages that don't pay from batchOf.
func (p *program) schedule() []round {
	for {
		rounds := p.rounds()
		traffic, before := p.traffic(rounds), len(p.batchOf)
		for _, r := range rounds {
			for _, s := range r.stages {
				if workload.Threads.Of(s.nodes...) >= max(p.limits.work, p.limits.traffic*float64(traffic[s])) {
					continue
				}
				dropped := s.nodes
				if slices.ContainsFunc(s.nodes, func(n *tensor.Node) bool { return n.Op == tensor.OpWhile }) {
					dropped = s.members // or a solver's tape would have to be split for the reverse pass
				}
				for _, n := range dropped {
					delete(p.batchOf, n)
				}
			}
		}
		if len(p.batchOf) == before {
			return rounds
		}
	}
}

// gain returns the work that the stages share out, less that of copying their arrays.
func (p *program) gain(rounds []round) (work float64) {
	traffic := p.traffic(rounds)
	for _, r := range rounds {
		for _, s := range r.stages {
			work += workload.Threads.Of(s.nodes...) - float64(traffic[s])
		}
	}
	return work
}

// needs returns what an instruction of the body reads, other than broadcasts.
func (p *program) needs(n *tensor.Node) (uses []use) {
	if b := p.batchOf[n]; b != nil {
		return b.inputs[n]
	}
	return wholeSources(n.Inputs())
}

func wholeSources(values []tensor.Value) (uses []use) {
	for _, v := range values {
		uses = append(uses, partition{}.source(use{v, whole}))
	}
	return uses
}

// holds reports whether the parts of b compute a Value of the body in the layout of u.
func (b *batch) holds(u use) bool {
	return b.batchOf[producer(u.v.Node())] == b && b.layouts[u.v] == u.as
}

// rounds puts each instruction in the earliest round that has its inputs.
func (p *program) rounds() (rounds []round) {
	roundOf := map[*tensor.Node]int{}
	for _, n := range p.f.Body.Nodes {
		if n.Op == tensor.OpGet {
			continue
		}
		b, at := p.batchOf[n], 0
		for _, u := range p.needs(n) {
			from := producer(u.v.Node())
			at = max(at, roundOf[from])
			if p.batchOf[from] != nil && (b == nil || !b.holds(u)) {
				at = max(at, roundOf[from]+1)
			}
		}
		if roundOf[n] = at; at == len(rounds) {
			rounds = append(rounds, round{})
		}
		rounds[at].add(n, b)
	}
	return rounds
}

func (r *round) add(n *tensor.Node, b *batch) {
	if b == nil {
		r.serial = append(r.serial, n)
	} else if k := slices.IndexFunc(r.stages, func(s *stage) bool { return s.batch == b }); k >= 0 {
		r.stages[k].nodes = append(r.stages[k].nodes, n)
	} else {
		r.stages = append(r.stages, &stage{batch: b, nodes: []*tensor.Node{n}, exported: map[tensor.Value]bool{}})
	}
}

// traffic counts the elements that are copied into and out of each stage.
func (p *program) traffic(rounds []round) map[*stage]int {
	stageOf := map[*tensor.Node]*stage{}
	for _, r := range rounds {
		for _, s := range r.stages {
			for _, n := range s.nodes {
				stageOf[n] = s
			}
		}
	}
	type crossing struct {
		*stage
		v tensor.Value
	}
	counted, traffic := map[crossing]bool{}, map[*stage]int{}
	count := func(reader *stage, uses []use) {
		for _, u := range uses {
			writer := stageOf[producer(u.v.Node())]
			if writer != nil && writer != reader {
				writer.exported[u.v] = true
			}
			if reader != nil && reader.holds(u) { // it stays in the memory of its part
				continue
			}
			for _, s := range []*stage{reader, writer} {
				if s == nil || counted[crossing{s, u.v}] {
					continue
				}
				counted[crossing{s, u.v}] = true
				if traffic[s] += u.v.Size(); s == writer && !s.layouts[u.v].isDivided() {
					traffic[s] += (s.parts - 1) * u.v.Size()
				}
			}
		}
	}
	for _, n := range p.f.Body.Nodes {
		if n.Op != tensor.OpGet && n.Op != tensor.OpBroadcast {
			count(stageOf[n], p.needs(n))
		}
	}
	count(nil, wholeSources(p.f.Body.Results))
	return traffic
}
