package bench_test

import (
	"math"
	"testing"
	"time"

	"github.com/drey-sampler/drey/bench"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
)

// compiled returns what the chains of a model in f64 run.
func compiled(tb testing.TB, name string) *model.Reduced {
	tb.Helper()
	m, err := bench.Model(model.F64, name)
	if err != nil {
		tb.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		tb.Fatal(err)
	}
	r, err := m.Reduce(b)
	if err != nil {
		tb.Fatal(err)
	}
	return r
}

// program returns the programs of a model's chains.
func program(tb testing.TB, r *model.Reduced) *chain.Program {
	tb.Helper()
	cfg := chain.DefaultConfig()
	cfg.HalveSteps = settings.Yes // as runs of these models have it by default, and so the metric
	if cfg.Metric = adapt.MetricLowRankDiagonal; r.Bundle.Manifest.Dimension <= 50 {
		cfg.Metric = adapt.MetricDenseGradients
	}
	p, err := chain.Compile(wasm.Engine{}, r.Bundle, r.Columns, cfg, []chain.Start{{Init: r.Init}})
	if err != nil {
		tb.Fatal(err)
	}
	return p
}

// BenchmarkGradient times one log density with its gradient.
func BenchmarkGradient(b *testing.B) {
	for _, name := range bench.Names() {
		b.Run(name, func(b *testing.B) {
			g, err := bench.NewGradient(wasm.Engine{}, compiled(b, name))
			if err != nil {
				b.Fatal(err)
			}
			defer closing(b, g.Close)
			turns, err := g.Turns(time.Millisecond)
			if err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				if err := g.Run(turns); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(turns), "ns/gradient")
			b.ReportMetric(0, "ns/op") // of a batch whose size is chance
		})
	}
}

// BenchmarkStep times a leapfrog step of NUTS in sampling, with all that belongs to a draw, and the gradient in it; "rest" is what isn't the model. It makes
// the same draws again and again, and twice as many, which have the same fixed cost. The least times count, since whatever else runs on the machine only
// adds to them. "bound" is what a gradient takes at least on this processor.
func BenchmarkStep(b *testing.B) {
	for _, name := range bench.Names() {
		b.Run(name, func(b *testing.B) {
			r := compiled(b, name)
			g, err := bench.NewGradient(wasm.Engine{}, r)
			if err != nil {
				b.Fatal(err)
			}
			defer closing(b, g.Close)
			turns, err := g.Turns(shortRun)
			if err != nil {
				b.Fatal(err)
			}
			s := newSteps(b, r)
			gradient, short, long := math.Inf(1), least{}, least{}
			for b.Loop() {
				short.note(s.run(b, s.draws))
				long.note(s.run(b, 2*s.draws))
			}
			step := min(long.rate(), float64(long.elapsed-short.elapsed)/float64(long.leapfrogs-short.leapfrogs))
			for range b.N { // not in turn with the steps, which have data of their own in the caches
				begin := time.Now()
				if err := g.Run(turns); err != nil {
					b.Fatal(err)
				}
				gradient = min(gradient, float64(time.Since(begin).Nanoseconds())/float64(turns))
			}
			b.ReportMetric(step, "ns/step")
			b.ReportMetric(gradient, "ns/gradient")
			b.ReportMetric(step-gradient, "ns/rest")
			b.ReportMetric(boundOf(b, r), "ns/bound")
			b.ReportMetric(0, "ns/op") // of draws whose number is chance
		})
	}
}

// shortRun is a time in which a busy machine mostly lets a thread run on.
const shortRun = 300 * time.Microsecond

// least is the least time of the same leapfrogs.
type least struct {
	elapsed   time.Duration
	leapfrogs int64
}

func (l *least) note(elapsed time.Duration, leapfrogs int64) {
	if l.leapfrogs == 0 || elapsed < l.elapsed {
		*l = least{elapsed, leapfrogs}
	}
}

// rate returns the ns of a leapfrog, the fixed cost included.
func (l *least) rate() float64 { return float64(l.elapsed) / float64(l.leapfrogs) }

// steps makes the same draws of a chain that has warmed up, as often as one likes.
type steps struct {
	p     *chain.Program
	w     *chain.Worker
	start chain.Start
	state []byte // behind warmup
	draws int    // that take about shortRun
}

// newSteps returns the steps of a model.
func newSteps(b *testing.B, r *model.Reduced) *steps {
	b.Helper()
	s := &steps{p: program(b, r), start: chain.Start{Init: r.Init}, draws: 1}
	b.Cleanup(func() { closing(b, s.p.Close) })
	var err error
	if s.w, err = s.p.NewWorker(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { closing(b, s.w.Close) })
	c := s.p.NewChain(0, s.start)
	for !c.Warm() {
		if err := s.w.Advance([]*chain.Chain{c}, chain.Goal{Slice: time.Second}, discard{}); err != nil {
			b.Fatal(err)
		}
	}
	s.state = c.AppendState(nil)
	for elapsed := time.Duration(0); elapsed < shortRun; s.draws *= 2 {
		elapsed, _ = s.run(b, s.draws)
	}
	return s
}

// run makes so many draws, and returns the time and the leapfrogs that they took.
func (s *steps) run(b *testing.B, draws int) (time.Duration, int64) {
	c := s.p.NewChain(0, s.start)
	if err := c.RestoreState(chain.CheckpointVersion, s.state); err != nil {
		b.Fatal(err)
	}
	before := c.Totals()
	begin := time.Now()
	if err := s.w.Advance([]*chain.Chain{c}, chain.Goal{Draws: int(before.Kept) + draws, Slice: time.Hour}, discard{}); err != nil {
		b.Fatal(err)
	}
	return time.Since(begin), c.Totals().Leapfrogs - before.Leapfrogs
}

// BenchmarkCompile times the making of a run's programs: traced, then simplified and compiled.
func BenchmarkCompile(b *testing.B) {
	for _, name := range bench.Names() {
		b.Run(name, func(b *testing.B) {
			m, err := bench.Model(model.F64, name)
			if err != nil {
				b.Fatal(err)
			}
			tracing := time.Duration(0)
			for b.Loop() {
				begin := time.Now()
				bundle, err := model.Compile(m, model.Options{})
				if err != nil {
					b.Fatal(err)
				}
				r, err := m.Reduce(bundle)
				if err != nil {
					b.Fatal(err)
				}
				tracing += time.Since(begin)
				closing(b, program(b, r).Close)
			}
			b.ReportMetric(tracing.Seconds()*1e3/float64(b.N), "trace-ms/op")
		})
	}
}

// discard is a sink of draws that nobody wants.
type discard struct{}

func (discard) Append(*chain.Batch) error { return nil }

func closing(tb testing.TB, free func() error) {
	tb.Helper()
	if err := free(); err != nil {
		tb.Fatal(err)
	}
}
