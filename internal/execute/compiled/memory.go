package compiled

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SessionBytes returns the memory of a session, with its data. It is exact on wasm, the compiler's plan on XLA, and
// otherwise a lower bound. It is 0 for a nil Func.
func (c *Func) SessionBytes() int64 {
	if c == nil {
		return 0
	}
	return c.bytes
}

// freeMemory is freemem.For. Tests replace it.
var freeMemory = freemem.For

// smallSession is the size in bytes below which a session is not worth asking the system for its free memory.
const smallSession = 16 << 20

// checkMemory returns an error if a session of exe, which eng has compiled, does not fit in free memory. Sessions on
// a GPU or TPU always pass.
func checkMemory(eng engine.Engine, exe engine.Executable) error {
	s, ok := exe.(engine.Sized)
	if !ok || s.SessionBytes() < smallSession || engine.DevicesOf(eng).Count > 0 {
		return nil
	}
	need := s.SessionBytes()
	if free := freeMemory(need); need > free {
		return fmt.Errorf("evaluating this model takes %s of memory, and %s are free: "+
			"make its arrays smaller, or use a machine with more memory", phrase.Bytes(need), phrase.Bytes(free))
	}
	return nil
}

func sessionBytes(exe engine.Executable, f *tensor.Func) int64 {
	if s, ok := exe.(engine.Sized); ok && s.SessionBytes() > 0 {
		return s.SessionBytes()
	}
	bytes := nestedPeak(f.Body)
	for _, v := range f.Body.Params {
		bytes += bytesOf(v)
	}
	return int64(bytes)
}

// nestedPeak returns the largest PeakBytes of a region and of those within it.
func nestedPeak(r *tensor.Region) float64 {
	peak, _ := PeakBytes(r)
	for _, n := range r.Nodes {
		for _, inner := range n.Regions {
			peak = max(peak, nestedPeak(inner))
		}
	}
	return peak
}

// PeakBytes returns the most memory that the stored arrays of a program take at one time, and the largest of them. It
// is a lower bound: it counts only the results, and the arrays that no engine can fuse away.
func PeakBytes(body *tensor.Region) (peak float64, largest tensor.Value) {
	live, total := map[tensor.Value]bool{}, 0.0
	hold := func(v tensor.Value) {
		if !live[v] {
			live[v], total = true, total+bytesOf(v)
		}
		if !largest.IsValid() || bytesOf(v) > bytesOf(largest) {
			largest = v
		}
	}
	for _, v := range body.Results {
		hold(v)
	}
	peak = total
	for _, n := range slices.Backward(body.Nodes) {
		if n.Op == tensor.OpGet {
			continue
		}
		for _, v := range n.Results() {
			if live[v] {
				live[v], total = false, total-bytesOf(v)
			}
		}
		for _, v := range n.In {
			if isStored(Maker(v).Op) {
				hold(v)
			}
		}
		peak = max(peak, total)
	}
	return peak, largest
}

// isStored reports whether an operation must finish its whole result before anything can read it.
func isStored(op tensor.Op) bool {
	switch op {
	case tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve, tensor.OpSort, tensor.OpArgsort, tensor.OpScan, tensor.OpWhile:
		return true
	}
	return false
}

// Maker returns the instruction that computes v.
func Maker(v tensor.Value) *tensor.Node {
	if n := v.Node(); n.Op == tensor.OpGet {
		return n.In[0].Node()
	}
	return v.Node()
}

func bytesOf(v tensor.Value) float64 {
	return float64(tensor.NumElements(v.Shape())) * float64(v.DType().Size())
}
