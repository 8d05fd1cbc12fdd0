package plan

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/cost"
)

// What an elementary operation takes wasm at most, in seconds: several times what it does on the processors that this was
// measured on (docs/benchmarks.md), for slower ones and programs that do not fit into caches.
const (
	plainSeconds  = 2e-9
	expandSeconds = 40e-9 // of those that pkg/tensor/expand makes of polynomials: exp, log, lgamma
)

// work is bounds on the time of one run of a program on wasm, in seconds.
type work struct {
	all     float64
	algebra float64 // of it, of linear algebra on matrices so small that XLA is no faster on a processor
}

// smallMatrix is the most rows of a matrix whose factor takes XLA as long as wasm, or longer: its products pay for larger ones.
const smallMatrix = 256

// workOf returns bounds on the time of one run of a program on wasm; ok is false for a program whose loops tell no number of turns.
func workOf(r *tensor.Region) (w work, ok bool) {
	for _, n := range r.Nodes {
		each := 1.0
		switch {
		case n.Op == tensor.OpWhile:
			return work{}, false
		case n.Op == tensor.OpScan:
			each = float64(n.Attr.Length)
		case isAlgebra(n.Op):
			seconds := plainSeconds * cost.Of(n)
			if w.all += seconds; n.In[0].Shape()[len(n.In[0].Shape())-1] <= smallMatrix {
				w.algebra += seconds
			}
		case n.Op >= tensor.OpExp && n.Op <= tensor.OpSoftplus || n.Op == tensor.OpPow || n.Op == tensor.OpAtan2 || n.Op == tensor.OpLogAddExp:
			w.all += expandSeconds * cost.Of(n)
		default:
			w.all += plainSeconds * cost.Of(n)
		}
		for _, region := range n.Regions {
			inner, ok := workOf(region)
			if !ok {
				return work{}, false
			}
			w.all, w.algebra = w.all+each*inner.all, w.algebra+each*inner.algebra
		}
	}
	return w, true
}

func isAlgebra(op tensor.Op) bool {
	return op == tensor.OpCholesky || op == tensor.OpCholeskyVJP || op == tensor.OpTriangularSolve
}
