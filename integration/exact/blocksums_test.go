package exact

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type points struct {
	X tensor.Value `drey:"x"`
	Y tensor.Value `drey:"y"`
}

// labelled is a normal mixture that says what its labels are given all else.
func labelled(c *model.Context, d points) {
	kind, w := c.Plate("kind", 2), c.Sample("w", dist.Dirichlet([]float64{2, 2}))
	a, sigma := kind.Sample("a", dist.Normal([]float64{0, 2}, 1)), kind.Sample("sigma", dist.LogNormal(0, 1))
	row := c.Plate("row", d.Y.Dim(0))
	z := row.Sample("z", dist.Categorical(w))
	row.Observe("y", dist.Normal(a.At(z), sigma.At(z)), d.Y)
	c.Conditional("z", dist.CategoricalLogits(dist.Normal(a, sigma).LogProb(d.Y.ExpandDims(1)).Add(w.Log())))
}

// scaled is a regression with a scale for each row.
func scaled(c *model.Context, d points) {
	a, b, sigma := c.Sample("a", dist.Normal(0, 3)), c.Sample("b", dist.Normal(0, 3)), c.Sample("sigma", dist.HalfNormal(1))
	row := c.Plate("row", d.Y.Dim(0))
	row.Observe("y", dist.Normal(a.Add(b.Mul(d.X)), sigma.Mul(row.Sample("s", dist.LogNormal(0, 0.5)))), d.Y)
}

// decaying is linear but for its rate.
func decaying(c *model.Context, d points) {
	a, b, sigma := c.Sample("a", dist.Normal(0, 3)), c.Sample("b", dist.Normal(0, 3)), c.Sample("sigma", dist.HalfNormal(1))
	rate := c.Sample("rate", dist.LogNormal(0, 1))
	c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Normal(a.Add(b.Mul(d.X.Mul(rate).Neg().Exp())), sigma), d.Y)
}

func withPoints(t *testing.T, fn func(*model.Context, points), rows int) *model.Model {
	t.Helper()
	r, x, y := rand.New(rand.NewPCG(40, 1)), make([]float64, rows), make([]float64, rows)
	for i := range rows {
		x[i] = 4 * r.Float64()
		y[i] = 2*math.Exp(-x[i]) + 0.3*r.NormFloat64()
	}
	m, err := model.New("points", tensor.F64, fn, model.Data{"x": x, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestBlockSums: given the other blocks a block reads no row, and chains go the way that they go on the rows, until rounding parts them. Sums that are
// stale, or of another block, would show in the second transition.
func TestBlockSums(t *testing.T) {
	const rows = 300
	for _, x := range []struct {
		name, blocks string
		fn           func(*model.Context, points)
		summed       []string
	}{
		{"labels", "own: z", labelled, []string{"w", "a", "sigma"}},
		{"scales", "slice: sigma, mala: s", scaled, []string{"a", "b"}},
		{"replicas, whose other sites are not the turn's", "slice: rate, tempering: a", decaying, []string{"b", "sigma"}},
		{"rate", "slice: rate, slice: b", decaying, []string{"a", "b", "sigma"}},
	} {
		t.Run(x.name, func(t *testing.T) {
			m, cfg := withPoints(t, x.fn, rows), sampling.DefaultConfig(testseed.Shift(seed))
			cfg.Chain.Gibbs, cfg.Chain.Warmup, cfg.Chain.StepSize = x.blocks, 0, 0.01
			cfg.Chain.MaxTreeDepth, cfg.Chains, cfg.Draws, cfg.Needs = 3, 2, 10, sampling.Precision{RHat: math.Inf(1)}
			cfg.Bundle = func(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
				r, err := m.Reduce(b)
				if err == nil && cfg.Chain.BlockSums == settings.Yes {
					requireSums(t, cfg.Chain, r, x.summed, rows)
				}
				return r, err
			}
			var draws [2][]float64
			// Such short steps can absorb a gradient's rounding error, so the runs grow until it shows.
			for ; cfg.Draws <= 160 && slices.Equal(draws[0], draws[1]); cfg.Draws *= 2 {
				for i, word := range []string{settings.No, settings.Yes} {
					cfg.Chain.BlockSums = word
					run, err := sampling.Sample(m, cfg, []sampling.Quantity{{Name: "a", Site: "a"}, {Name: "sigma", Site: "sigma"}})
					if err != nil {
						t.Fatal(err)
					}
					draws[i] = slices.Concat(slices.Concat(run.Draws...)...)
				}
			}
			if slices.Equal(draws[0], draws[1]) || !slices.EqualFunc(draws[0], draws[1], func(a, b float64) bool { return math.Abs(a-b) < 1e-7 }) {
				t.Errorf("the draws are %v, want others than %v by rounding alone", draws[1], draws[0])
			}
		})
	}
}

// requireSums fails unless a run would have sums, and the log density as one of some sites is computed without any array of rows.
func requireSums(t *testing.T, c chain.Config, r *model.Reduced, sites []string, rows int) {
	t.Helper()
	if has, err := c.HasBlockSums(r); !has || err != nil {
		t.Fatalf("a run has no sums: %v", err)
	}
	var block kernels.Block
	for _, name := range sites {
		s := r.Manifest.Site(name)
		block.Spans = append(block.Spans, kernels.Span{Offset: s.Offset, Size: s.UnconstrainedSize})
	}
	moves := kernels.BlockMask(r.Manifest.Dimension, block)
	own, _, err := bundle.Split(r.LogDensity, moves)
	if err != nil {
		t.Fatal(err)
	}
	still, err := bundle.StillOf(own, moves)
	if still == nil {
		t.Fatalf("no sums: %v", err)
	}
	f := still.With(nil).LogDensity
	for _, n := range f.Body.Nodes {
		if n.Op != tensor.OpParam && n.Op != tensor.OpBroadcast && n.Op != tensor.OpConcat && tensor.NumElements(n.Shape) >= rows { // but for the gradient's zeros
			t.Fatalf("a gradient reads rows:\n%s", f)
		}
	}
}
