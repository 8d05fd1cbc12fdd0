package variational

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// switches is a model with a switch for all rows and one for each, a level, and a parameter; and a guide for it.
type switches struct {
	loss   bundle.Loss
	linked bool // the guide's level depends on the first switch
	sums   bool // the model has one more switch, which is summed out
	rows   int  // of the subsample
}

var threeRows = []float64{-1, 0.5, 3}

func (s switches) model(c *model.Context, _ struct{}) {
	all := c.Sample("all", dist.Bernoulli(0.3)).Float()
	level, theta := c.Sample("level", dist.Normal(all, 1.5)), c.Param("theta", 0, dist.Real)
	row := c.Plate("row", len(threeRows), model.Subsample(s.rows))
	each := row.Sample("each", dist.BernoulliLogits(theta.Add(all))).Float()
	row.Observe("y", dist.Normal(level.Add(each.Mul(2)), 1), row.Rows(tensor.Lift(threeRows)))
	if s.sums {
		c.Observe("other", dist.Normal(c.Sample("hidden", dist.Bernoulli(0.4)).Float().Mul(level).Add(theta), 1), 6.0)
	}
}

func (s switches) link() float64 {
	if s.linked {
		return 1
	}
	return 0
}

func (s switches) guide(c *model.Context, _ struct{}) {
	all := c.Sample("all", dist.BernoulliLogits(c.Param("a", 0, dist.Real))).Float()
	loc := c.Param("loc", 0, dist.Real)
	if s.linked {
		loc = loc.Add(all)
	}
	c.Sample("level", dist.Normal(loc, c.Param("scale", 1, dist.Positive)))
	row := c.Plate("row", len(threeRows), model.Subsample(s.rows))
	row.Sample("each", dist.BernoulliLogits(row.Rows(c.Param("b", []float64{0, 0, 0}, dist.Real)).Add(all.Mul(0.5))))
}

// elbo sums over all switches, and integrates over the level by the trapezoid rule. p has a, loc, log scale, b and theta.
func (s switches) elbo(p []float64) (sum float64) {
	coin := func(logit, x float64) float64 { return x*logit - math.Log1p(math.Exp(logit)) }
	normal := func(x, loc, scale float64) float64 {
		return -(x-loc)*(x-loc)/(2*scale*scale) - math.Log(scale*math.Sqrt(2*math.Pi))
	}
	const step = 0.25
	for bits := range 16 {
		all, scale, theta := float64(bits>>3), math.Exp(p[2]), p[6]
		for u := -9.0; u <= 9; u += step {
			level := p[1] + s.link()*all + scale*u
			q := coin(p[0], all) + normal(u, 0, 1)
			joint := coin(math.Log(0.3/0.7), all) + normal(level, all, 1.5)
			for i, y := range threeRows {
				each := float64(bits >> i & 1)
				q, joint = q+coin(p[3+i]+all/2, each), joint+coin(theta+all, each)+normal(y, level+2*each, 1)
			}
			if s.sums {
				joint += math.Log(0.6*math.Exp(normal(6, theta, 1)) + 0.4*math.Exp(normal(6, level+theta, 1)))
			}
			sum += step * math.Exp(q) * (joint - q + p[2])
		}
	}
	return sum
}

func (s switches) compile() (*model.Bundle, error) {
	m, err := model.FunctionOf(s.model).WithGuide(model.FunctionOf(s.guide)).New(model.F64, "switches", nil)
	if err != nil {
		return nil, err
	}
	return model.Compile(m, model.Options{Guide: true, Loss: s.loss, Points: true, LatentRows: true, Chains: true})
}

// estimates returns the means of the bound's estimate and its gradient's, and their standard errors. The subsamples take turns.
func (s switches) estimates(t *testing.T, at []float64) (means, errors []float64) {
	const n = 30_000
	b, err := s.compile()
	if err != nil {
		t.Fatal(err)
	}
	e, err := compiled.NewEvaluator(wasm.Engine{}, b.Guide.Bound)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	means, errors = make([]float64, 1+len(at)), make([]float64, 1+len(at))
	for seed := range n {
		in := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(at)}, at), tensor.ArrayOf(tensor.U64, nil, []float64{float64(seed)})}
		if s.rows < len(threeRows) {
			in = append(in, tensor.ArrayOf(tensor.I32, []int{2}, []float64{float64(seed % 3), float64((seed + 1) % 3)}))
		}
		for i, a := range in {
			if err := e.Put(i, engine.Bytes(a)); err != nil {
				t.Fatal(err)
			}
		}
		if err := e.Run(); err != nil {
			t.Fatal(err)
		}
		out := e.Results()
		for i, x := range append(out[0].Float64s(), out[1].Float64s()...) {
			means[i], errors[i] = means[i]+x/n, errors[i]+x*x/n
		}
	}
	for i, mean := range means {
		errors[i] = math.Sqrt(max(0, errors[i]-mean*mean) / n)
	}
	return means, errors
}

// TestUnbiasedLosses: the mean of each loss is the ELBO, and that of its gradient the ELBO's. The more a loss knows, the less noise has a row's gradient.
func TestUnbiasedLosses(t *testing.T) {
	const width = 1e-5
	at := []float64{0.4, -0.3, -0.7, 0.5, -1, 0.2, 0.3}
	noise := map[switches][]float64{}
	for _, s := range []switches{
		{bundle.TraceLoss, true, false, 3}, {bundle.GraphLoss, true, false, 3}, {bundle.MeanFieldLoss, true, false, 3}, {bundle.EnumLoss, true, false, 3},
		{bundle.GraphLoss, true, true, 2}, {bundle.MeanFieldLoss, false, true, 2}, {bundle.EnumLoss, false, true, 2},
	} {
		means, spread := s.estimates(t, at)
		want := []float64{s.elbo(at)}
		for i := range at {
			up, down := slices.Clone(at), slices.Clone(at)
			up[i], down[i] = at[i]+width, at[i]-width
			want = append(want, (s.elbo(up)-s.elbo(down))/(2*width))
		}
		for i := range want {
			if !(math.Abs(means[i]-want[i]) < errors*spread[i]+1e-7) {
				t.Errorf("%+v: number %d is %.4f ± %.4f on average, want %.4f", s, i, means[i], spread[i], want[i])
			}
		}
		noise[s] = spread
	}
	of := func(loss bundle.Loss, i int) float64 { return noise[switches{loss, true, false, 3}][i] }
	if trace, graph, enum := of(bundle.TraceLoss, 4), of(bundle.GraphLoss, 4), of(bundle.EnumLoss, 4); !(trace > 1.5*graph && graph > 1.5*enum) {
		t.Errorf("standard errors of %v by trace, %v by graph and %v by enum", trace, graph, enum)
	}
	if _, err := (switches{bundle.EnumLoss, true, true, 3}).compile(); err == nil || !strings.Contains(err.Error(), `site "other": depends on both a marginalised site and`) {
		t.Errorf("both kinds of sums in a term: %v", err)
	}
}

// TestDivergences: a divergence with a formula has no noise. One whose prior depends on what the guide makes of the draw itself is not taken.
func TestDivergences(t *testing.T) {
	fn := func(c *model.Context, _ struct{}) { c.Sample("x", dist.Normal(c.Sample("y", dist.Normal(0, 1)), 1)) }
	for _, follows := range []bool{false, true} {
		m, _ := model.FunctionOf(fn).WithGuide(model.FunctionOf(func(c *model.Context, _ struct{}) {
			x := c.Sample("x", dist.Normal(c.Param("loc", 1, dist.Real), 1))
			if !follows {
				x = tensor.Lift(0.0)
			}
			c.Sample("y", dist.Delta(x))
		})).New(model.F64, "pair", nil)
		b, err := model.Compile(m, model.Options{Guide: true, Loss: bundle.MeanFieldLoss, Chains: true})
		if err != nil {
			t.Fatal(err)
		}
		for seed := range 2 {
			out, err := eval.Run(b.Guide.Bound, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{1}, []float64{1}), tensor.ArrayOf(tensor.U64, nil, []float64{float64(seed)})})
			if err != nil {
				t.Fatal(err)
			}
			// At y = 0 these are −1/2 and −1; at y = x they are (x − 1)²/2 − x²/2 and −x.
			if got, slope := out[0].Float64s()[0]+math.Log(2*math.Pi)/2, out[1].Float64s()[0]; math.Abs(got-0.5-slope) > 1e-12 || (slope != -1) != follows {
				t.Errorf("y follows x: %v: the bound %v with the slope %v", follows, got, slope)
			}
		}
	}
}
