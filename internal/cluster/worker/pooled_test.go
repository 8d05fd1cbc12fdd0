package worker_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/transport"
)

// newPooled returns a run of five packs whose warmup is pooled, in blocks of 15 draws at most.
func newPooled(t testing.TB, warmup int) *sample {
	x := newSample(t, func(j *jobOf, m *transport.Manifest) {
		j.Config.Pooled, j.Config.Warmup = true, warmup
		m.Chains, m.Width, m.Draws = 10, 2, 50
		m.Warmup, m.Pooled = job.Warmup(j.Config, 15), true
	})
	return x
}

// aloneTogether returns the draws of chains whose warmup is pooled, run without a cluster.
func (x *sample) aloneTogether(t testing.TB) (rows, []*adapt.Decision) {
	t.Helper()
	p, err := chain.Compile(shared, x.job.Bundle, x.job.Columns, x.job.Config, x.job.Starts)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	w, err := p.NewWorker()
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	s := x.sink(p)
	var chains []*chain.Chain
	for i := range s.rows {
		chains = append(chains, p.NewChain(i, x.job.Starts[0]))
	}
	goal := chain.Goal{Draws: int(x.manifest.Draws), Slice: time.Hour}
	var decisions []*adapt.Decision
	for {
		for _, c := range chains {
			if err := w.Advance([]*chain.Chain{c}, goal, s); err != nil {
				t.Fatal(err)
			}
		}
		if chains[0].Warm() {
			return s.rows, decisions
		}
		var reports []adapt.Report
		for _, c := range chains {
			reports = append(reports, p.Report(c))
		}
		d, err := x.job.Config.Pooling(len(chains)).Decide(chains[0].Decision(), reports)
		if err != nil {
			t.Fatal(err)
		}
		decisions = append(decisions, d)
		for _, c := range chains {
			if err := p.Decide([]*chain.Chain{c}, d); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// pool has a cluster take the decisions of a pooled warmup.
func (c *cluster) pool() {
	var last []byte
	c.decide = func(_ int, moments []*transport.Moments) *transport.Decision {
		var reports [][]byte
		for _, m := range moments {
			reports = append(reports, m.Content.Inline)
		}
		d, next, err := job.Decide(c.info, reports, last)
		if err != nil {
			c.t.Error(err)
			return &transport.Decision{Sampling: true}
		}
		last = d.Append(nil)
		return &transport.Decision{
			StepSize: d.StepSize, Next: uint32(next), Sampling: next == len(c.info.Warmup),
			Metric: transport.Payload{Size: uint64(len(last)), Digest: transport.DigestOf(last), Inline: last},
		}
	}
}

// TestPooled checks that pooled warmup gives the same decisions and draws as without a cluster: for any number of
// workers, without notices, and if workers die at a barrier.
func TestPooled(t *testing.T) {
	x := newPooled(t, 100)
	want, decisions := x.aloneTogether(t)
	for _, c := range []struct {
		name    string
		workers int
		muted   bool
		kill    bool
	}{{"1", 1, false, false}, {"2", 2, false, false}, {"5", 5, false, false}, {"muted", 2, true, false}, {"kill", 3, false, true}} {
		if testing.Short() && !c.kill {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			simulate(t, x, func(ctx context.Context, k *cluster) {
				k.mu.Lock()
				k.pool()
				k.muted = c.muted
				k.mu.Unlock()
				life, end := context.WithCancel(ctx)
				var waits []func() error
				for i := range c.workers {
					h := &hooked{Transport: k.bus.Connect()}
					mine, stop := context.WithCancel(life)
					defer stop()
					if c.kill && i < 2 { // one dies with the block that ends a window, the other with its report
						h.publish = func(m transport.Sealed, next func() error) error {
							b, isBlock := m.(*transport.Block)
							r, isReport := m.(*transport.Moments)
							if i == 0 && isBlock && b.Index == 3 || i == 1 && isReport && r.Window > 0 {
								h.kill()
								stop()
								return errDead
							}
							return next()
						}
					}
					waits = append(waits, k.worker(mine, h, fmt.Sprintf("w%d", i), func(cfg *worker.Config) { cfg.Slots = 1 }))
				}
				k.finish(coordinator.Done)
				end()
				for _, wait := range waits {
					if err := wait(); err != nil {
						t.Error(err)
					}
				}
				k.check(want)
				if len(k.decisions) != len(decisions) {
					t.Fatalf("%d decisions, want %d", len(k.decisions), len(decisions))
				}
				for i, d := range k.decisions {
					if !slices.Equal(d.Metric.Inline, decisions[i].Append(nil)) {
						t.Errorf("decision %d differs", i+1)
					}
				}
			})
		})
	}
}

// TestCompactStates checks that a pack resumes exactly, in sampling, from states that omit the dense metric, and that a
// run that admits workers of several versions has states that all of them read.
func TestCompactStates(t *testing.T) {
	for version, classes := range map[uint32][]string{chain.CompactVersion: nil, chain.CheckpointVersion: {worker.Class(shared, "test"), "old"}} {
		x := newSample(t, func(j *jobOf, m *transport.Manifest) {
			j.Config.Pooled, j.Config.Warmup, j.Config.Metric = true, 40, adapt.MetricDense
			m.Chains, m.Width, m.Draws, m.Block, m.Classes = 4, 2, 30, 10, classes
			m.Warmup, m.Pooled, m.Kernel.Metric = job.Warmup(j.Config, 15), true, string(adapt.MetricDense)
		})
		want, _ := x.aloneTogether(t)
		simulate(t, x, func(ctx context.Context, k *cluster) {
			k.mu.Lock()
			k.pool()
			k.mu.Unlock()
			victim, stop := context.WithCancel(ctx)
			defer stop()
			h := &hooked{Transport: k.bus.Connect()}
			h.publish = onBlock(func(b *transport.Block, next func() error) error {
				m, err := transport.Decode(b.Content.Inline)
				c, ok := m.(*transport.Content)
				if !ok || c.StateVersion != version {
					t.Errorf("classes %v: block %d has no states of version %d: %v", classes, b.Index, version, err)
				} else if !c.Warmup && c.First > 0 {
					h.kill()
					stop()
					return errDead
				}
				return next()
			})
			_ = k.worker(victim, h, "victim", nil)() // it dies
			life, end := context.WithCancel(ctx)
			wait := k.worker(life, k.bus.Connect(), "heir", nil)
			k.finish(coordinator.Done)
			if end(); wait() != nil {
				t.Error("the second worker failed")
			}
			k.check(want)
		})
	}
}

// TestCoordinatorIsTooOld checks that a worker samples nothing for a coordinator before the last release, and says why.
func TestCoordinatorIsTooOld(t *testing.T) {
	simulate(t, small(t), func(ctx context.Context, c *cluster) {
		c.mu.Lock()
		c.features = []string{"checkpoint 4", "kernel nuts"}
		c.mu.Unlock()
		err := c.worker(ctx, c.bus.Connect(), "w", nil)()
		c.mu.Lock()
		defer c.mu.Unlock()
		if want := feature.TooOld("the coordinator"); err == nil || err.Error() != want.Error() || len(c.contents) > 0 {
			t.Errorf("%v after %d blocks, want %v", err, len(c.contents), want)
		}
	})
}
