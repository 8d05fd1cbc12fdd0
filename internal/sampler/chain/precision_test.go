package chain_test

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type sample struct {
	Y tensor.Value `drey:"y"`
}

// revenues has a log density of about -18.2 per row. That is -9.1·10⁶ for longSum rows, where f32 has a spacing of 1.
func revenues(c *model.Context, d sample) {
	mu := c.Sample("mu", dist.Normal(0, 1e8))
	sigma := c.Sample("sigma", dist.HalfNormal(1e8))
	c.Observe("y", dist.Normal(mu, sigma), d.Y)
}

const (
	longSum     = 500_000
	revenueMean = 5e7
	revenueSD   = 2e7
)

// longRun summarises a chain on a sum of longSum terms: its mean acceptance rate, and the mean and standard deviation
// of mu, standardised by the posterior's.
type longRun struct {
	accept, mean, sd float64
	divergences      int
}

// runLong samples with the optimal metric and a quarter of the optimal step size.
func runLong(t *testing.T, eng engine.Engine, p model.Precision, draws int) longRun {
	t.Helper()
	r := rand.New(rand.NewPCG(testseed.Shift(20260203), 0))
	y, sum := make([]float64, longSum), 0.0
	for i := range y {
		y[i] = revenueMean + revenueSD*r.NormFloat64()
		sum += y[i]
	}
	m, err := model.NewIn(p, "revenues", revenues, model.Data{"y": y})
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{Init: model.InitValue, Given: []string{"mu", "sigma"}})
	if err != nil {
		t.Fatal(err)
	}
	number := func(x float64) []byte { return engine.Bytes(tensor.ArrayOf(m.Float, nil, []float64{x})) }
	start := chain.Start{Init: b.Init, Given: [][]byte{number(revenueMean), number(revenueSD)}}
	cfg := chain.DefaultConfig()
	cfg.Seed, cfg.Warmup, cfg.StepSize, cfg.Metric = testseed.Shift(11), 0, 0.2, adapt.MetricUnit
	cfg.InverseMass = []float64{revenueSD * revenueSD / longSum, 0.5 / longSum}
	program, err := chain.Compile(eng, b, m.Columns, cfg, []chain.Start{start})
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{model: m, bundle: b, program: program, start: start}
	defer program.Close()
	w := f.worker(t)
	s := &longSink{float: m.Float}
	finish(t, w, program.NewChain(0, start), draws, time.Hour, s)
	n := float64(len(s.mu))
	out := longRun{accept: s.accept / n, divergences: s.divergences}
	sd := revenueSD / math.Sqrt(longSum)
	for _, x := range s.mu {
		out.mean += (x - sum/longSum) / sd / n
	}
	for _, x := range s.mu {
		z := (x-sum/longSum)/sd - out.mean
		out.sd += z * z / n
	}
	out.sd = math.Sqrt(out.sd)
	return out
}

// longSink accumulates a longRun from draws whose first site is mu.
type longSink struct {
	float       tensor.DType
	accept      float64
	divergences int
	mu          []float64
}

func (s *longSink) Append(b *chain.Batch) error {
	s.mu = append(s.mu, engine.ArrayOf(s.float, []int{b.Len}, b.Values[0][:b.Len*s.float.Size()]).Float64s()...)
	for k, x := range stat(b, scalar.AcceptanceRate) {
		s.accept += x
		s.divergences += int(b.Stats[scalar.Diverging][k])
	}
	return nil
}

func TestLongSum(t *testing.T) {
	checkLongSum(t, wasm.Engine{})
}

func TestXLALongSum(t *testing.T) {
	require.SlowXLA(t)
	eng, err := xla.Open("cpu", xla.Config{})
	if err != nil {
		require.Skip(t, "xla", err.Error())
	}
	checkLongSum(t, eng)
}

// checkLongSum checks that nearly every proposal is accepted at a quarter of the optimal step size. In f32, rounding of
// the energy alone rejects about the 20% that warmup aims for, so no step size is small enough (XLA's sums improve
// slightly with the CPU's vector width). Mixed precision is as good as f64.
func checkLongSum(t *testing.T, eng engine.Engine) {
	if got := runLong(t, eng, model.F32, 30); got.accept > 0.85 {
		t.Errorf("f32: acceptance rate %.3f: the sum is too short to show anything", got.accept)
	}
	got := runLong(t, eng, model.Mixed, 30)
	if got.accept < 0.98 || math.Abs(got.mean) > 1 || got.sd < 0.6 || got.sd > 1.5 || got.divergences > 0 {
		t.Errorf("mixed: %+v", got)
	}
}
