package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// rewriter traces the divided program. It offers the results of a stage both stacked and joined, and leaves it to the simplifier
// to drop those that nothing reads.
type rewriter struct {
	*program
	schedule []round
	loops    map[*tensor.Node]dividedLoop

	anchor  tensor.Value // any Value of the new trace
	joined  tensor.Env   // the Values of the body, whole
	stacked tensor.Env   // the results of stages, with a row for each part
	added   []*tensor.Array
	params  []tensor.Value // that take them
}

func (w *rewriter) rewrite(args []tensor.Value) []tensor.Value {
	w.anchor, w.joined, w.stacked = args[0], tensor.Env{}, tensor.Env{}
	tensor.CopyRegion(&tensor.Region{Params: w.f.Body.Params}, w.joined, args, nil)
	divide := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
		if d := w.loops[n]; d != nil {
			return d.emit(w, in), true
		}
		return nil, false
	}
	for _, r := range w.schedule {
		tensor.CopyRegion(&tensor.Region{Nodes: slices.DeleteFunc(r.serial, w.onlyInParts)}, w.joined, nil, divide)
		for _, s := range r.stages {
			w.emitStage(s)
		}
	}
	return tensor.CopyRegion(&tensor.Region{Results: w.f.Body.Results}, w.joined, nil, nil)
}

// onlyInParts reports whether n is the broadcast of a Value that has not left its stage.
func (w *rewriter) onlyInParts(n *tensor.Node) bool {
	if n.Op != tensor.OpBroadcast {
		return false
	}
	source := wholeSources(n.In)[0].v
	return w.batchOf[producer(source.Node())] != nil && !w.joined[source].IsValid()
}

// input returns a parameter of the new program that has the given elements.
func (w *rewriter) input(a *tensor.Array) tensor.Value {
	k := slices.IndexFunc(w.added, func(b *tensor.Array) bool {
		return a.DType == b.DType && slices.Equal(a.Shape, b.Shape) && slices.Equal(a.Bits, b.Bits)
	})
	if k < 0 {
		k = len(w.added)
		w.added = append(w.added, a)
		w.params = append(w.params, tensor.NewInput(w.anchor, tensor.Param{DType: a.DType, Shape: a.Shape}))
	}
	return w.params[k]
}

// emitStage emits a Scan over the parts. Its body is traced first, to find out which arrays it scans.
func (w *rewriter) emitStage(s *stage) {
	e := &emitter{
		batch: s.batch, w: w, anchor: w.anchor,
		own:          tensor.Env{},
		rows:         map[use]tensor.Value{},
		placeholders: map[*tensor.Node]int{},
	}
	var results []tensor.Value
	for _, n := range s.nodes {
		results = append(results, slices.DeleteFunc(n.Results(), func(v tensor.Value) bool { return !s.exported[v] })...)
		for _, u := range s.inputs[n] {
			if stacked, ok := w.stacked[u.v]; ok && s.holds(u) {
				e.rows[u] = stacked
			} else if x, ok := w.joined[u.v]; ok && u.as.isDivided() && !w.fixed[u.v.Node()] && !e.rows[u].IsValid() {
				e.rows[u] = s.split(x, u.as)
			}
		}
	}
	body := tensor.RegionOf(w.anchor, nil, func([]tensor.Value) []tensor.Value {
		return e.region(&tensor.Region{Nodes: s.nodes, Results: results}, nil, results)
	})
	env := tensor.Env{w.anchor: w.anchor}
	for _, v := range body.Captures() {
		env[v] = v
	}
	arrays := append(e.scanned, tensor.In(w.anchor, tensor.Iota(tensor.I32, 0, s.parts))) // a Scan needs at least one
	_, stacked := tensor.ScanN(nil, arrays, s.parts, false, func(_, rows []tensor.Value) (_, _ []tensor.Value) {
		return nil, tensor.CopyRegion(body, env, nil, func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			k, ok := e.placeholders[n]
			return rows[k : k+1], ok
		})
	})
	for k, v := range results {
		w.stacked[v] = stacked[k]
		w.joined[v] = s.join(stacked[k], s.layouts[v], v.Shape())
	}
}
