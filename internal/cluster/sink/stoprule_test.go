package sink_test

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/transport"
)

// ruled is a run on disk with a stop rule, two packs of two chains and blocks of ten draws. It keeps the draws as
// [parameter][chain][draw].
type ruled struct {
	*decided
	t     *testing.T
	path  string
	drawn [shelltest.Parameters][][]float64
}

func newRuled(t *testing.T) *ruled {
	return newRuledWith(t, 4, transport.StopRule{Every: 1, RHat: 1.1, ESS: 80})
}

// newRuledWith is newRuled with other chains and another rule.
func newRuledWith(t *testing.T, chains uint32, rule transport.StopRule) *ruled {
	m := shelltest.NewManifest(chains, chains/2)
	m.Warmup, m.Block, m.Draws, m.Stop = nil, 10, 1000, rule
	m = shelltest.About(m)
	r := &ruled{t: t, path: filepath.Join(t.TempDir(), "run"), decided: &decided{manifest: m, lineages: make([][]transport.Digest, m.Packs())}}
	s := r.sink()
	if err := s.Note(t.Context(), r, run); err != nil { // it makes the directory
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for p := range r.drawn {
		r.drawn[p] = make([][]float64, m.Chains)
	}
	return r
}

func (r *ruled) sink() *sink.Sink {
	r.t.Helper()
	s, err := sink.New(sink.Config{Path: func(transport.RunID) string { return r.path }, Files: store.Options{FS: shelltest.Unsynced{}}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		r.t.Fatal(err)
	}
	return s
}

// block adds a block of all packs, whose draws come from a function.
func (r *ruled) block(draw func(parameter, chain, draw int) float64) {
	r.t.Helper()
	out, err := store.OpenBlocks(r.path, len(r.lineages), store.Options{FS: shelltest.Unsynced{}})
	if err != nil {
		r.t.Fatal(err)
	}
	about := out.Run()
	columns := about.Schema.Columns()
	for p, lineage := range r.lineages {
		first, chains := r.manifest.Pack(transport.PackID(p))
		b := store.Block{
			Pack: uint32(p), Index: uint64(len(lineage)), Digest: sha256.Sum256(fmt.Append(nil, p, len(lineage))), Chain: int(first), Chains: int(chains),
			Phase: store.Sampling, First: 10 * int64(len(lineage)), Draws: 10,
		}
		if len(lineage) > 0 {
			b.Previous = lineage[len(lineage)-1]
		}
		for _, c := range columns {
			b.Columns = append(b.Columns, make([]byte, b.Chains*b.Draws*c.Elements*c.DType.Size()))
		}
		theta := b.Columns[len(columns)-1]
		for c := b.Chain; c < b.Chain+b.Chains; c++ {
			for d := range b.Draws {
				for k := range shelltest.Parameters {
					x := draw(k, c, int(b.First)+d)
					binary.LittleEndian.PutUint64(theta, math.Float64bits(x))
					theta, r.drawn[k][c] = theta[8:], append(r.drawn[k][c], x)
				}
			}
		}
		if err := out.Write([]store.Block{b}); err != nil {
			r.t.Fatal(err)
		}
		r.lineages[p] = append(lineage, b.Digest)
	}
	if err := out.Close(); err != nil {
		r.t.Fatal(err)
	}
}

// want reports whether the rule holds, computed from all diagnostics of all parameters.
func (r *ruled) want() bool {
	for _, chains := range r.drawn {
		if !(diag.RHat(chains) <= r.manifest.Stop.RHat && min(diag.ESSBulk(chains), diag.ESSTail(chains)) >= r.manifest.Stop.ESS) {
			return false
		}
	}
	return true
}

// ask queries a sink, which then releases the directory.
func (r *ruled) ask(s *sink.Sink) (bool, string) {
	r.t.Helper()
	draws := len(r.drawn[0][0])
	holds, figures, err := s.CheckStopRule(r.t.Context(), r, run, uint64(draws))
	if err = errors.Join(err, s.Close()); err != nil || !strings.Contains(figures, fmt.Sprint(draws)) {
		r.t.Fatalf("after %d draws: %q, %v", draws, figures, err)
	}
	return holds, figures
}

// TestRuleIsOfTheLedger checks that at each evaluation both a long-running sink and a fresh one agree with the full
// diagnostics, although they compute only those they need, whichever parameter fails the rule.
func TestRuleIsOfTheLedger(t *testing.T) {
	r := newRuled(t)
	random := rand.New(rand.NewPCG(5, 7))
	old := r.sink()
	asked := []int{1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 15, 18, 22, 27, 33}
	answers, named := map[bool]int{}, map[string]bool{}
	for k := range 33 {
		r.block(func(p, c, d int) float64 {
			x := random.NormFloat64()
			if p == 1 && d < 10 || p == 2 && 200 <= d && d < 260 { // its chains are apart for a while
				x += float64(c)
			}
			return x
		})
		holds, figures := r.ask(old)
		due := slices.Contains(asked, k+1)
		if fresh, _ := r.ask(r.sink()); holds != (due && r.want()) || fresh != holds {
			t.Errorf("after %d blocks the rule holds: %v by who has judged all along, %v by who starts, want %v", k+1, holds, fresh, r.want())
		}
		if due {
			answers[holds]++
		}
		for p := range shelltest.Parameters {
			if name := fmt.Sprintf("theta[%d]", p); strings.Contains(figures, name) {
				named[name] = true
			}
		}
	}
	if answers[false] < 5 || answers[true] < 3 || !named["theta[0]"] || !named["theta[1]"] || !named["theta[2]"] {
		t.Errorf("the answers are %v, of %v", answers, named)
	}
}

// TestRuleWithoutFigures checks that neither a partly NaN nor a constant parameter keeps a rule from holding, but that
// no rule holds if every parameter is NaN.
func TestRuleWithoutFigures(t *testing.T) {
	const all = -1
	for _, odd := range []int{0, 3, shelltest.Parameters - 1, all} {
		for _, value := range []float64{math.NaN(), 3} {
			r := newRuled(t)
			random := rand.New(rand.NewPCG(5, 7))
			for range 22 {
				r.block(func(p, _, d int) float64 {
					if x := random.NormFloat64(); p != odd && odd != all || math.IsNaN(value) && d%10 > 0 {
						return x
					}
					return value
				})
			}
			if holds, figures := r.ask(r.sink()); holds != (value == 3 || odd != all) {
				t.Errorf("with %v as parameter %d the rule holds: %v (%s)", value, odd, holds, figures)
			}
		}
	}
}

// TestJudgementEnds checks that an evaluation is cancelled once nobody waits for it.
func TestJudgementEnds(t *testing.T) {
	r := newRuled(t)
	r.block(func(_, _, d int) float64 { return float64(d) })
	ctx, cancel := context.WithCancel(t.Context())
	s := r.sink()
	if _, _, err := s.CheckStopRule(ctx, r, run, 20); err == nil || errors.Is(err, context.Canceled) {
		t.Errorf("20 draws of 10: %v", err)
	}
	cancel()
	if _, _, err := s.CheckStopRule(ctx, r, run, 10); !errors.Is(err, context.Canceled) {
		t.Errorf("a judgement whose coordinator ends: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// TestStopRuleIsTheVerdict: with many short chains, a rule with either default threshold holds exactly when the summary
// says that the run has converged. That is soon for stationary chains, and never for chains in two modes.
func TestStopRuleIsTheVerdict(t *testing.T) {
	const chains, blocks, phi = 128, 5, 0.8 // the true ESS passes 400 in the third block
	for _, rule := range []transport.StopRule{{Every: 1, ESS: 400}, {Every: 1, RHat: 1.01}} {
		for _, apart := range []float64{0, 10} {
			r, random, last := newRuledWith(t, chains, rule), rand.New(rand.NewPCG(1, 2)), map[[2]int]float64{}
			held := false
			for b := range uint64(blocks) {
				r.block(func(k, c, draw int) float64 {
					x := random.NormFloat64()
					if draw > 0 {
						x = phi*last[[2]int{k, c}] + math.Sqrt(1-phi*phi)*x
					}
					last[[2]int{k, c}] = x
					return x + apart*float64(c%2)
				})
				s := r.sink()
				holds, figures, err := s.CheckStopRule(t.Context(), r, run, 10*(b+1))
				err = errors.Join(err, s.Close())
				if label := r.verdict().Label(); err != nil || holds != (label == verdict.LabelConverged) || holds && (b == 0 || apart > 0) {
					t.Errorf("%+v, modes %v apart: rule holds %v (%s, %v), verdict %q", rule, apart, holds, figures, err, label)
				}
				held = held || holds
			}
			if !held && apart == 0 {
				t.Errorf("%+v never holds", rule)
			}
		}
	}
}

// verdict returns the summary's verdict on the draws so far.
func (r *ruled) verdict() verdict.Verdict {
	r.t.Helper()
	d, err := results.OpenOwn(r.path)
	if err != nil {
		r.t.Fatal(err)
	}
	defer d.Close()
	s, err := results.Brief(d, 0.9)
	if err != nil {
		r.t.Fatal(err)
	}
	return s.Verdict()
}
