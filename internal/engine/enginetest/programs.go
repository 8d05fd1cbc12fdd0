package enginetest

import (
	"fmt"
	"math/rand/v2"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Exactly compares one random program, run on an engine, bit for bit (NaN made canonical) with tensor/eval: the program itself,
// with donated state over several runs, or for several lanes, and each of these for its derivative too. It describes the first
// difference and the smallest program that shows it, "" where there is none. Equal seeds give equal programs, so that a fuzz
// test takes one as its input.
func Exactly(e engine.Engine, seed uint64) string {
	return random(seed, []func(Case) string{
		func(c Case) string { return compare(e, c) },
		func(c Case) string { return compareDonated(e, c) },
		func(c Case) string { return compareBatched(e, c, seed) },
	})
}

// Closely is Exactly for engines that round in their own way, within what Close allows.
func Closely(e engine.Engine, seed uint64) string {
	return random(seed, []func(Case) string{
		func(c Case) string { return CloseTo(e, c, seed) },
		func(c Case) string {
			lanes, _, err := lanesOf(c, seed)
			if err != nil {
				return err.Error() + text(c.Func)
			}
			return CloseTo(e, lanes, seed)
		},
	})
}

// random makes the program of a seed and checks it in one of some ways.
func random(seed uint64, checks []func(Case) string) string {
	g := &generator{r: rand.New(rand.NewPCG(seed, 0x666f726d73))}
	c, err := RandomProgram(g.r.Uint64(), g.between(1, 24), g.chance(0.3))
	if err != nil {
		return fmt.Sprintf("seed %d: the generator made a wrong program: %v", seed, err)
	}
	if g.chance(0.25) {
		c = g.derivative(c)
	}
	check := checks[min(g.r.IntN(len(checks)+1), len(checks)-1)]
	problem := check(c)
	if problem == "" {
		return ""
	}
	_, problem = shrink(c, problem, check)
	return fmt.Sprintf("seed %d: %s", seed, problem)
}

// derivative returns a program's vector-Jacobian product with respect to some of its floats, for random cotangents; the program
// itself where it has none.
func (g *generator) derivative(c Case) Case {
	var wrt []int
	for i, p := range c.Func.In {
		if p.DType.IsFloat() && g.chance(0.6) {
			wrt = append(wrt, i)
		}
	}
	f, err := grad.VJP(c.Func, wrt...)
	if len(wrt) == 0 || err != nil { // a while loop has no reverse
		return c
	}
	out := Case{Func: f, Args: append([]*tensor.Array(nil), c.Args...)}
	for _, p := range f.In[len(c.Args):] {
		out.Args = append(out.Args, g.array(p.DType, p.Shape))
	}
	return out
}
