package enginetest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Close compares an engine that rounds in its own way with tensor/eval, on the programs of Differential: n of one
// instruction for every operation, and 4·n random programs, each run twice.
//
// How far a result may be off follows from its conditioning: the program is evaluated again with every rounded number on
// the way, parameters too, changed by up to a few units of the last place (Monte Carlo arithmetic; Parker, Pierce & Eggert
// 2000), and once with subnormal numbers taken as zero. A float may differ by four times the largest change that this
// makes, or four units of its last place where an operation rounds at all. Integers and booleans must be equal, and so
// must floats that no operation rounds, zeros of either sign being equal. Elements that these changes turn over, a
// comparison of nearly equal numbers, say, are left out; at most a third of all may be.
func Close(t *testing.T, e engine.Engine, seed uint64, n int) {
	var all tally
	sweep(t, seed, n, func(c Case, seed uint64) string { return compareClose(e, c, seed, &all) })
	t.Logf("%d elements compared, %d left out", all.compared, all.left)
	if all.left > all.compared/2 {
		t.Errorf("%d of %d elements were left out", all.left, all.compared+all.left)
	}
}

// CloseTo compares the results of one program with tensor/eval as Close does and describes the first difference, "" where
// there is none.
func CloseTo(e engine.Engine, c Case, seed uint64) string {
	var all tally
	return compareClose(e, c, seed, &all)
}

// Estimate is what tensor/eval has of a program, and how much of that rounding decides.
type Estimate []estimate

// EstimateOf returns the estimate of a program for its arguments, where another one may take sums in another order and of other terms. Both round.
func EstimateOf(c Case, seed uint64) (Estimate, error) {
	all, err := estimates(c, seed, true)
	for _, e := range all {
		for i := range e.change {
			e.change[i] *= 2
		}
	}
	return all, err
}

// Off describes where results differ from an estimate by more than rounding, "" for nowhere.
func (e Estimate) Off(results []*tensor.Array) string {
	var all []string
	for i, w := range e {
		if p := w.differs(results[i], new(tally)); p != "" {
			all = append(all, fmt.Sprintf("result %d: %s", i, p))
		}
	}
	return strings.Join(all, "\n")
}

// tally counts elements of results.
type tally struct{ compared, left int }

func compareClose(e engine.Engine, c Case, seed uint64, all *tally) string {
	want, err := estimates(c, seed, false)
	if err != nil {
		return "eval: " + err.Error() + text(c.Func)
	}
	s, closeAll, problem := open(e, c, engine.Options{})
	if problem != "" {
		return problem
	}
	defer closeAll()
	for run := range 2 {
		if err := s.Run(); err != nil {
			return fmt.Sprintf("run %d: %v%s", run, err, text(c.Func))
		}
		for i, w := range want {
			buf := make([]byte, engine.SizeOf(c.Func.Out[i]))
			if err := s.Get(i, buf); err != nil {
				return "get: " + err.Error()
			}
			if p := w.differs(engine.ArrayOf(w.DType, w.Shape, buf), all); p != "" {
				return fmt.Sprintf("run %d: result %d: %s%s", run, i, p, text(c.Func))
			}
		}
	}
	return ""
}

// estimate is a result and how much of it rounding decides.
type estimate struct {
	*tensor.Array
	change []float64 // largest change of an element of floats; infinite where an element turns over
	base   float64   // units of the last place that are always allowed
}

// perturbations is the number of evaluations with changed roundings. The largest of six changes is a fair guess of their
// range, of which Close allows four times.
const perturbations = 6

// estimates evaluates the program exactly and with perturbations.
func estimates(c Case, seed uint64, otherTerms bool) ([]estimate, error) {
	exact, err := eval.Run(c.Func, c.Args)
	if err != nil {
		return nil, err
	}
	out := make([]estimate, len(exact))
	for i, a := range exact {
		out[i] = estimate{Array: a, change: make([]float64, len(a.Bits))}
	}
	p := &perturber{r: rand.New(rand.NewPCG(seed, 0x726f756e64)), otherTerms: otherTerms}
	rounds := roundsAnything(c.Func.Body)
	evaluate := func(f *tensor.Func, times int) error {
		program, err := eval.CompileObserved(f, p.observe)
		for k := 0; k < times && err == nil; k++ {
			var got []*tensor.Array
			got, err = program.Run(p.changed(c.Args, rounds))
			for i, a := range got {
				out[i].add(a)
			}
		}
		return err
	}
	if err := evaluate(c.Func, perturbations); err != nil {
		return nil, err
	}
	if !otherTerms {
		p.flush = true
		f, err := p.flushConstants(c.Func)
		if err != nil {
			return nil, err
		}
		if err := evaluate(f, 1); err != nil {
			return nil, err
		}
	}
	for i := range out {
		if rounds {
			out[i].base = 4
		}
	}
	return out, nil
}

// add notes a perturbed evaluation.
func (e *estimate) add(a *tensor.Array) {
	for i, b := range a.Bits {
		if b == e.Bits[i] {
			continue
		}
		x, y := tensor.DecodeFloat(e.DType, e.Bits[i]), tensor.DecodeFloat(e.DType, b)
		d := math.Abs(x - y)
		if !e.DType.IsFloat() || d != d || math.IsInf(x, 0) {
			d = math.Inf(1)
		}
		e.change[i] = max(e.change[i], d)
	}
}

// differs describes the elements of got that are off by more than their rounding.
func (e *estimate) differs(got *tensor.Array, all *tally) string {
	var b strings.Builder
	n := 0
	for i, w := range e.Bits {
		x, y := tensor.DecodeFloat(e.DType, got.Bits[i]), tensor.DecodeFloat(e.DType, w)
		if math.IsInf(e.change[i], 0) {
			all.left++
			continue
		}
		all.compared++
		if got.Bits[i] == w || e.DType.IsFloat() && (x != x && y != y || math.Abs(x-y) <= 4*e.change[i]+e.base*unit(e.DType)*math.Abs(y)) {
			continue
		}
		if n++; n <= 4 {
			fmt.Fprintf(&b, "element %d is %#x (%g), want %#x (%g) within %g; ", i, got.Bits[i], x, w, y, 4*e.change[i])
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%s: %d of %d elements differ: %s", tensor.FormatShape(e.DType, e.Shape), n, len(e.Bits), b.String())
}

// unit is the distance of 1 to the next float.
func unit(d tensor.DType) float64 {
	if d == tensor.F32 {
		return 0x1p-23
	}
	return 0x1p-52
}
