package pass

// This file groups the positions of a pass as the lanes of vector instructions. A group's values and sums are stored
// [value][lane], so a lookup is one vector load, a scatter has no conflicts, and each row is read once. No lane touches
// another, so on the embedded engine the grouping changes no bit.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// laneCounts are the sizes that a group may have. Each needs a program of its own.
var laneCounts = []int{1, 4, 8}

// laneRoom is the most bytes of an array of all lanes. A resource bound: a session holds several such arrays.
const laneRoom = 8 << 20

// mostLanes returns the size of the largest group in which to run the program of one position.
func mostLanes(eng engine.Engine, f *tensor.Func) int {
	each, ok := bytesPerLane(f.Body, map[*tensor.Node]bool{f.Body.Params[paramValues].Node(): true})
	each = max(each, int64(engine.SizeOf(f.In[paramValues])))
	most, vectorBytes := 1, engines.Of(eng).VectorBytes
	for _, lanes := range laneCounts {
		isTooWide := vectorBytes > 0 && lanes*f.Float.Size() > vectorBytes
		if ok && !isTooWide && int64(lanes)*each <= laneRoom {
			most = lanes
		}
	}
	if _, err := inLanes(f, most, len(f.In)); err != nil {
		return 1
	}
	return most
}

// bytesPerLane returns the size of the largest array that depends on the varying nodes, to which it adds. It reports false
// for a loop of unknown length, in which all lanes would wait for the slowest.
func bytesPerLane(r *tensor.Region, varies map[*tensor.Node]bool) (most int64, ok bool) {
	for _, n := range r.Nodes {
		if n.Op == tensor.OpWhile {
			return 0, false
		}
		for _, inner := range n.Regions {
			for _, p := range inner.Params {
				varies[p.Node()] = true
			}
			size, ok := bytesPerLane(inner, varies)
			if !ok {
				return 0, false
			}
			most = max(most, size)
		}
		if n.Op.HasRegions() {
			varies[n] = true
		} else if slices.ContainsFunc(n.In, func(v tensor.Value) bool { return varies[v.Node()] }) {
			varies[n] = true
			most = max(most, int64(n.DType.Size()*tensor.NumElements(n.Shape)))
		}
	}
	return most, true
}

// laneRange has the smallest and the largest size of a pass's groups.
type laneRange struct{ least, most int }

// groupsOf divides positions into groups, and encodes them. Spare lanes repeat a position, since zeros could be outside the
// domain of a function.
func groupsOf(positions [][]float64, sizes laneRange, float tensor.DType) (groups [][]byte) {
	for some := range slices.Chunk(positions, sizes.most) {
		if len(some) == 2 && sizes.least == 1 && float == tensor.F64 { // four lanes take up to three times as long as one
			return append(groups, groupsOf(some, laneRange{least: 1, most: 1}, float)...)
		}
		lanes := laneCounts[slices.IndexFunc(laneCounts, func(n int) bool { return n >= max(sizes.least, len(some)) })]
		full := slices.Concat(some, slices.Repeat(some[:1], lanes-len(some)))
		group := make([]byte, lanes*len(some[0])*float.Size())
		if float == tensor.F32 {
			interleave(asFloats[float32](group), full)
		} else {
			interleave(asFloats[float64](group), full)
		}
		groups = append(groups, group)
	}
	return groups
}

// transposedRun is the number of values that are moved between lanes and positions at a time. They stay in the first-level cache.
const transposedRun = 256

// interleave writes vectors as the lanes of dst.
func interleave[T float32 | float64](dst []T, vectors [][]float64) {
	lanes, length := len(vectors), len(vectors[0])
	for from := 0; from < length; from += transposedRun {
		for lane, v := range vectors {
			at := from*lanes + lane
			for _, x := range v[from:min(length, from+transposedRun)] {
				dst[at] = T(x)
				at += lanes
			}
		}
	}
}

// deinterleave fills vectors from the first of src's lanes.
func deinterleave[T float32 | float64](vectors [][]float64, src []T, lanes int) {
	length := len(src) / lanes
	for from := 0; from < length; from += transposedRun {
		for lane, v := range vectors {
			at, run := from*lanes+lane, v[from:min(length, from+transposedRun)]
			for i := range run {
				run[i] = float64(src[at])
				at += lanes
			}
		}
	}
}
