package check

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Memory returns an error if one gradient of a plan needs more than the given bytes of free memory. It allocates none
// of them. A plan for a GPU or TPU always passes, because its arrays are on the device.
func Memory(p *plan.Plan, free int64) error {
	if platform, xla := engines.XLAPlatform(p.Engine.Name()); xla && platform != "cpu" {
		return nil
	}
	need, largest := peakBytes(p.Run.Bundle.LogDensity.Body)
	if need <= float64(free) {
		return nil
	}
	return &plan.InputError{Err: fmt.Errorf("one gradient of this model takes at least %s of memory, and %s are free: "+
		"its largest array is %s, from %s", phrase.Bytes(need), phrase.Bytes(free), tensor.FormatShape(largest.DType(), largest.Shape()), maker(largest).Op)}
}

// peakBytes returns the most memory that the stored arrays of a program take at one time, and the largest of them. It
// is a lower bound: it counts only the results, and the arrays that no engine can fuse away.
func peakBytes(body *tensor.Region) (peak float64, largest tensor.Value) {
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
			if isStored(maker(v).Op) {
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

// maker returns the instruction that computes v.
func maker(v tensor.Value) *tensor.Node {
	if n := v.Node(); n.Op == tensor.OpGet {
		return n.In[0].Node()
	}
	return v.Node()
}

func bytesOf(v tensor.Value) float64 {
	return float64(tensor.NumElements(v.Shape())) * float64(v.DType().Size())
}
