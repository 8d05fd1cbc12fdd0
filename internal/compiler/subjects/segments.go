package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file divides a Scan over the records of all subjects, whose state is reset where the data say that a new subject
// begins. The reverse pass resets its cotangent there. In both, the state after such a step doesn't depend on the one
// before. So a part can begin by repeating the last step of the previous part, from the initial state.

// maxPatterns bounds the different rows of masks that are analysed for one loop. Later ones count as no reset.
const maxPatterns = 64

// segmentation is such a Scan. Steps are counted in the order in which they run.
type segmentation struct {
	loop *tensor.Node
	sums []bool // for each carry, whether steps only add to it
	ends []int  // the last step of each part
}

func (s *segmentation) parts() int { return len(s.ends) }

// segment returns nil unless n is such a Scan, and costly enough.
func (p *program) segment(n *tensor.Node) dividedLoop {
	if n.Op != tensor.OpScan {
		return nil
	}
	work, traffic := workload.Threads.Of(n), 0
	for _, v := range slices.Concat(n.In, n.Results()) {
		traffic += v.Size()
	}
	length := n.Attr.Length
	parts := int(min(float64(p.limits.parts), work/p.limits.work, 1+float64(p.limits.repeated*float64(length))))
	if parts < 2 || work < p.limits.traffic*float64(traffic) {
		return nil
	}
	s, body := &segmentation{loop: n}, n.Regions[0]
	for k := range carries(n) {
		s.sums = append(s.sums, p.accumulates(body.Params[k], body.Results[k]))
	}
	resets := map[string]bool{} // by pattern
	for step, next := 0, 1; step < length-1; step++ {
		if (step+1)*parts < next*length {
			continue
		}
		pattern := p.masksAt(n, s.row(step))
		if _, known := resets[pattern]; !known && len(resets) < maxPatterns {
			resets[pattern] = s.forgets(pattern)
		}
		if resets[pattern] {
			s.ends, next = append(s.ends, step), (step+1)*parts/length+1
		}
	}
	if s.ends == nil {
		return nil
	}
	s.ends = append(s.ends, length-1)
	return s
}

// row returns the row that a step reads and writes.
func (s *segmentation) row(step int) int {
	if s.loop.Attr.Reverse {
		return s.loop.Attr.Length - 1 - step
	}
	return step
}

// accumulates reports whether next is carry plus some terms, and nothing else reads the running sum.
func (p *program) accumulates(carry, next tensor.Value) bool {
	for carry.DType().IsFloat() && len(p.users[carry]) == 1 {
		if carry == next {
			return true
		}
		n := p.users[carry][0]
		addsToFirst := n.Op == tensor.OpSub || n.Op == tensor.OpScatterAdd || n.Op == tensor.OpReshape
		if n.Op != tensor.OpAdd && !(addsToFirst && n.In[0] == carry) {
			break
		}
		carry = n.Results()[0]
	}
	return false
}

// masksAt returns a byte for each operand of a Scan: 1 or 2 if its row is known to be all true or all false, and otherwise 0.
// That is the operand which a selection by it returns.
func (p *program) masksAt(n *tensor.Node, row int) string {
	pattern := make([]byte, len(n.In))
	for k, v := range n.In {
		if k < carries(n) || v.DType() != tensor.Bool || !p.fixed[v.Node()] {
			continue
		}
		size := v.Size() / n.Attr.Length
		if bits := p.array(v).Bits[row*size:][:size]; !slices.Contains(bits, 0) {
			pattern[k] = 1
		} else if slices.Max(bits) == 0 {
			pattern[k] = 2
		}
	}
	return string(pattern)
}

// forgets reports whether the state after a step with the given masks is independent of that before.
func (s *segmentation) forgets(pattern string) bool {
	body := s.loop.Regions[0]
	depends, selects := map[tensor.Value]bool{}, map[tensor.Value]byte{}
	for k, v := range body.Params {
		depends[v], selects[v] = k < len(s.sums), pattern[k]
	}
	for _, n := range body.Nodes {
		in := n.Inputs()
		switch n.Op {
		case tensor.OpGet:
			continue
		case tensor.OpBroadcast, tensor.OpReshape:
			selects[n.Results()[0]] = selects[in[0]]
		case tensor.OpSelect:
			if k := selects[in[0]]; k > 0 {
				in = in[k : k+1]
			}
		}
		for _, v := range n.Results() {
			depends[v] = slices.ContainsFunc(in, func(x tensor.Value) bool { return depends[x] })
		}
	}
	for k, sum := range s.sums {
		if !sum && depends[body.Results[k]] {
			return false
		}
	}
	return true
}

// What a part does in a step.
const (
	stepPadding = iota
	stepRepeated
	stepOwn
)

// tables returns the row and the kind of each step of each part, and for each row its position among all those steps.
func (s *segmentation) tables() (rows, kinds, positions *tensor.Array) {
	firsts, width := append([]int{0}, s.ends...), 0
	for part, end := range s.ends {
		width = max(width, end-firsts[part]+1)
	}
	rows = tensor.NewArray(tensor.I32, []int{s.parts(), width})
	kinds = tensor.NewArray(tensor.I32, rows.Shape)
	positions = tensor.NewArray(tensor.I32, []int{s.loop.Attr.Length})
	for part, end := range s.ends {
		for step := firsts[part]; step <= end; step++ {
			at := part*width + step - firsts[part]
			rows.Bits[at], kinds.Bits[at] = uint64(s.row(step)), stepRepeated
			if part == 0 || step > firsts[part] {
				kinds.Bits[at], positions.Bits[s.row(step)] = stepOwn, uint64(at)
			}
		}
	}
	return rows, kinds, positions
}

func (s *segmentation) emit(w *rewriter, in []tensor.Value) []tensor.Value {
	rows, kinds, positions := s.tables()
	carries := len(s.sums)
	var scanned []tensor.Value
	for _, x := range in[carries:] {
		scanned = append(scanned, x.Take(w.input(rows), 0))
	}
	initial := slices.Clone(in[:carries])
	for k, sum := range s.sums {
		if sum {
			initial[k] = tensor.ZerosLike(in[k])
		}
	}
	out := scan(append(scanned, w.input(kinds)), 0, s.parts(), false, func(part []tensor.Value) []tensor.Value {
		return scan(slices.Concat(initial, part), carries, rows.Shape[1], false, func(args []tensor.Value) []tensor.Value {
			return s.step(w.joined, args[:len(in)], args[len(in)])
		})
	})
	for k, x := range out {
		switch {
		case k >= carries:
			out[k] = x.Reshape(append([]int{len(rows.Bits)}, x.Shape()[2:]...)...).Take(w.input(positions), 0)
		case s.sums[k]:
			out[k] = in[k].Add(x.Sum(0))
		default:
			out[k] = x.At(-1)
		}
	}
	return out
}

// step emits a step of the given kind. A repeated one comes first, so it leaves the sums at zero.
func (s *segmentation) step(env tensor.Env, args []tensor.Value, kind tensor.Value) []tensor.Value {
	body := s.loop.Regions[0]
	out := tensor.CondN(kind.Ne(stepPadding),
		func() []tensor.Value { return tensor.CopyRegion(body, env, args, nil) },
		func() []tensor.Value {
			out := slices.Clone(args[:len(s.sums)])
			for _, v := range body.Results[len(s.sums):] {
				out = append(out, tensor.Zeros(v.DType(), v.Shape()...))
			}
			return out
		})
	for k, sum := range s.sums {
		if x := out[k]; sum { // a selection would cost a pass over a large sum in every step
			out[k] = tensor.Cond(kind.Eq(stepRepeated), func() tensor.Value { return tensor.ZerosLike(x) }, func() tensor.Value { return x })
		}
	}
	return out
}
