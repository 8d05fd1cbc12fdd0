package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// A forward pass over some parts may hand its tapes to a reverse pass over the same parts. Copying a solver's tape out and
// in again would take half as long as both passes. So such a pair of maps becomes two branches of one program, each
// iteration has a memory of its own, and the tapes stay there.

// maxPairedLength bounds the memories of a pair.
const maxPairedLength = 16

// MapProgram is the program of one map, or of a pair.
type MapProgram struct {
	// Func is lowered. It has the parameters of each map in turn, as MapOperands lists them, and likewise their results.
	// That of a pair takes a last Bool, which is true for the second map.
	Func *tensor.Func
	Maps []*tensor.Node
	Kept map[int]int // parameters of the second map, and the results of the first that stay in their place
}

// planMaps makes the programs of the maps in a region, and in the regions inside.
func (p *Plan) planMaps(rp *Region) (err error) {
	var maps []*Item
	for _, it := range rp.Items {
		if it.Kind == Map {
			maps = append(maps, it)
		}
		for _, sub := range it.Regions {
			if err := p.planMaps(sub); err != nil {
				return err
			}
		}
	}
	var uses map[tensor.Value]int
	if len(maps) > 1 {
		uses = countUses(rp.Region)
	}
	for i, it := range maps {
		if it.Program != nil {
			continue
		}
		it.Program = &MapProgram{Maps: it.Nodes[:1:1]}
		if second, kept := partner(it.Nodes[0], maps[i+1:], uses); second != nil {
			second.Program = it.Program
			it.Program.Maps, it.Program.Kept = append(it.Program.Maps, second.Nodes[0]), kept
			for _, result := range kept {
				p.unused[it.Nodes[0].Results()[result]] = true
			}
		}
		if it.Program.Func, err = p.traceMaps(it.Program); err != nil {
			return err
		}
	}
	return nil
}

func countUses(r *tensor.Region) map[tensor.Value]int {
	uses := map[tensor.Value]int{}
	for _, n := range r.Nodes {
		for _, v := range n.Inputs() {
			uses[v]++
		}
	}
	for _, v := range r.Results {
		uses[v]++
	}
	return uses
}

// partner returns the later map that alone reads the most results of the first, and MapProgram.Kept for the two. It
// returns nil if the memories would hold mostly scratch space, which stays in the cache if iterations share it.
func partner(first *tensor.Node, later []*Item, uses map[tensor.Value]int) (best *Item, kept map[int]int) {
	if first.Attr.Length > maxPairedLength {
		return nil, nil
	}
	most, results, offset := 0, first.Results(), len(MapOperands(first))
	for _, it := range later {
		second, elements, passed := it.Nodes[0], 0, map[int]int{}
		for k, v := range second.In {
			if result := slices.Index(results, v); result >= 0 && uses[v] == 1 {
				passed[offset+k] = result
				elements += v.Size() / first.Attr.Length
			}
		}
		if it.Program == nil && elements > most && elements >= largestCarry(second.Regions[0]) {
			best, kept, most = it, passed, elements
		}
	}
	return best, kept
}

// largestCarry returns the size of the largest array that a loop in r carries.
func largestCarry(r *tensor.Region) (size int) {
	for _, n := range r.Nodes {
		for _, sub := range n.Regions {
			size = max(size, largestCarry(sub))
			for _, v := range sub.Params {
				size = max(size, v.Size())
			}
		}
	}
	return size
}

// traceMaps returns m.Func.
func (p *Plan) traceMaps(m *MapProgram) (*tensor.Func, error) {
	var params []tensor.Param
	for _, n := range m.Maps {
		for _, v := range slices.Concat(n.Regions[0].Params, mapCaptures(n)) {
			params = append(params, tensor.Param{DType: v.DType(), Shape: v.Shape()})
		}
	}
	if len(m.Maps) > 1 {
		params = append(params, tensor.Param{DType: tensor.Bool})
	}
	return tensor.Trace(p.Func.Name, p.Func.Float, params, func(args []tensor.Value) []tensor.Value {
		if len(m.Maps) == 1 {
			return inlineIteration(m.Maps[0], args)
		}
		zeros := func(n *tensor.Node) (out []tensor.Value) {
			for _, v := range n.Regions[0].Results {
				out = append(out, tensor.Zeros(v.DType(), v.Shape()...))
			}
			return out
		}
		first := func() []tensor.Value { return append(inlineIteration(m.Maps[0], args), zeros(m.Maps[1])...) }
		second := func() []tensor.Value {
			out := zeros(m.Maps[0])
			for param, result := range m.Kept {
				out[result] = args[param]
			}
			return append(out, inlineIteration(m.Maps[1], args[len(MapOperands(m.Maps[0])):])...)
		}
		return tensor.CondN(args[len(args)-1], second, first)
	})
}
