package local_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// digests returns the digests of a run's draws of warmup and sampling.
func digests(t testing.TB, dir string) [2]string {
	t.Helper()
	r, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var out [2]string
	for i, phase := range []store.Phase{store.Warmup, store.Sampling} {
		if out[i], err = r.Digest(phase); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

// column returns the draws of tau in a chain.
func column(t testing.TB, d results.Draws, chain int) []float64 {
	t.Helper()
	a, err := d.Site("tau", store.Sampling)
	if err != nil {
		t.Fatal(err)
	}
	x, err := a.Element(0)
	if err != nil {
		t.Fatal(err)
	}
	return x[chain]
}

// TestBitsOfARun checks that draws depend on neither the number of cores and workers nor where they are stored.
func TestBitsOfARun(t *testing.T) {
	want := digests(t, localtest.Run(t, localtest.Short(5)))
	one := localtest.Short(5)
	one.Workers = 1
	if got := digests(t, localtest.Run(t, one)); got != want {
		t.Errorf("one worker: digests %v, want %v", got, want)
	}
	many := localtest.Short(5)
	many.Workers = 7
	before := runtime.GOMAXPROCS(1)
	got := digests(t, localtest.Run(t, many))
	runtime.GOMAXPROCS(before)
	if got != want {
		t.Errorf("GOMAXPROCS 1: digests %v, want %v", got, want)
	}
	if got := digests(t, localtest.Run(t, localtest.Short(6))); got[0] == want[0] || got[1] == want[1] {
		t.Error("another seed gives the same draws")
	}
}

// TestBatches checks that the pack width is recorded and changes no draw, in memory or on disk, also after stopping and
// resuming.
func TestBatches(t *testing.T) {
	defer local.QuickEvents()()
	cfg := localtest.Short(5)
	cfg.Chains = 5
	want := digests(t, localtest.Run(t, cfg))
	cfg.Batch = 3
	dir := localtest.Run(t, cfg)
	if got := digests(t, dir); got != want {
		t.Errorf("batches of 3: digests %v, want %v", got, want)
	}
	if r, err := store.ReadRun(dir); err != nil || r.Settings.Batch != 3 {
		t.Errorf("batches of %d are recorded (%v)", r.Settings.Batch, err)
	}
	cfg.Draws, cfg.Thin, cfg.Batch = 400, 60, 0
	whole := digests(t, localtest.Run(t, cfg))
	cfg.Batch, cfg.Dir = 9, filepath.Join(t.TempDir(), "run")
	ctx, cancel := context.WithCancel(context.Background())
	r, err := local.Run(ctx, cfg, localtest.Schools(t), func(p local.Progress) {
		if !p.Status.State.Ended() && p.Shares[4] > 0.1 {
			cancel()
		}
	})
	cancel()
	if r == nil || !errors.Is(err, context.Canceled) || r.State != store.Interrupted || r.Draws.Run().Settings.Batch != 5 {
		t.Fatalf("an interrupted batch: %v", err)
	}
	r.Draws.Close()
	if r, err = local.Resume(context.Background(), cfg.Dir, localtest.Schools(t), nil); err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
	if got := digests(t, cfg.Dir); got != whole {
		t.Errorf("a batch that was interrupted: digests %v, want %v", got, whole)
	}
}

// TestSharedReading checks that chains that share reads of large data, in twos, threes and with one left over, have the
// same draws as chains run sequentially.
func TestSharedReading(t *testing.T) {
	cfg := localtest.Config(5)
	cfg.Warmup, cfg.Draws = 5, 4
	m, _, _ := locationModel(t, model.F64, 600_000)
	var want [][]float64
	for _, c := range []struct{ chains, workers int }{{5, 5}, {5, 1}, {5, 2}} {
		cfg.Chains, cfg.Workers = c.chains, c.workers
		r, err := local.Run(t.Context(), cfg, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		a, err := r.Draws.Site("mu", store.Sampling)
		if err != nil {
			t.Fatal(err)
		}
		got, err := a.Element(0)
		if err != nil {
			t.Fatal(err)
		}
		if want == nil {
			want = got
		}
		if !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%d workers: draws %v, want %v", c.workers, got, want)
		}
	}
}

// TestChainsAreIndependent checks that with per-chain adaptation, chain 0 of 2 equals chain 0 of 4, in memory and on
// disk.
func TestChainsAreIndependent(t *testing.T) {
	draws := func(chains int, dir string) results.Draws {
		cfg := localtest.Short(5)
		cfg.Chains, cfg.Dir, cfg.Adapt = chains, dir, plan.AdaptPerChain
		r, err := local.Run(context.Background(), cfg, localtest.Schools(t), nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { r.Draws.Close() })
		return r.Draws
	}
	two, four, disk := draws(2, ""), draws(4, ""), draws(4, t.TempDir())
	for c := range 4 {
		if c < 2 && !slices.Equal(column(t, two, c), column(t, four, c)) {
			t.Errorf("chain %d of 2 is not that of 4", c)
		}
		if !slices.Equal(column(t, disk, c), column(t, four, c)) {
			t.Errorf("chain %d on disk is not that in memory", c)
		}
	}
	if slices.Equal(column(t, four, 0), column(t, four, 1)) {
		t.Error("two chains have the same draws")
	}
}

// TestExtend checks that a run extended twice has the draws and counts of one long run, thinned or not. The block
// length is that of the first part, and the other parts are multiples of it.
func TestExtend(t *testing.T) {
	for _, thin := range []int{1, 3} {
		cfg := localtest.Short(8)
		cfg.Thin = thin
		want := localtest.Run(t, cfg)
		cfg.Draws = 30
		dir := localtest.Run(t, cfg)
		for _, more := range []int{30, 60} {
			r, err := local.Extend(context.Background(), dir, more, localtest.Schools(t), nil)
			if err != nil {
				t.Fatal(err)
			}
			r.Draws.Close()
		}
		if got, want := digests(t, dir), digests(t, want); got != want {
			t.Errorf("thin %d: digests %v, want %v", thin, got, want)
		}
		a, err := store.ReadRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		b, err := store.ReadRun(want)
		if err != nil {
			t.Fatal(err)
		}
		if a.Counts != b.Counts || a.Settings.Draws != 120 || a.State != store.Done {
			t.Errorf("thin %d: %+v with %d draws, want %+v", thin, a.Counts, a.Settings.Draws, b.Counts)
		}
	}
}

// TestCountsOfDraws checks that surplus draws, made because the run ends within a block, are not counted: on disk, in
// memory, or for a killed run.
func TestCountsOfDraws(t *testing.T) {
	counts := func(dir string) store.RunCounts {
		r, err := store.ReadRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		return r.Counts
	}
	cfg := localtest.Short(8)
	cfg.Draws = 50
	want := counts(localtest.Run(t, cfg))
	cfg.Draws = 30
	dir := localtest.Run(t, cfg)
	if counts(dir) == want {
		t.Fatal("30 draws have the counts of 50")
	}
	r, err := local.Extend(context.Background(), dir, 20, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
	if got := counts(dir); got != want {
		t.Errorf("extended: %+v, want %+v", got, want)
	}
	text, err := os.ReadFile(filepath.Join(dir, "run.json"))
	if err != nil {
		t.Fatal(err)
	}
	text = bytes.Replace(text, []byte(`"state": "done"`), []byte(`"state": "running"`), 1)
	if err := os.WriteFile(filepath.Join(dir, "run.json"), text, 0o644); err != nil {
		t.Fatal(err)
	}
	if got := summarise(t, dir).Run.Counts; got != want {
		t.Errorf("killed: %+v, want %+v", got, want)
	}
}

// TestInterruptAndResume checks that a run interrupted a tenth of a second after its chains start, and five more times,
// has the draws of an uninterrupted one.
func TestInterruptAndResume(t *testing.T) {
	cfg := localtest.Short(9)
	cfg.Draws, cfg.Thin = 5000, 20
	want := localtest.Run(t, cfg)
	cfg.Dir = filepath.Join(t.TempDir(), "run")
	stop := errors.New("enough")
	interrupted, kept := 0, int64(0)
	for {
		ctx, cancel := context.WithCancelCause(context.Background())
		events := func(p local.Progress) {
			if !p.Status.State.Ended() && interrupted < 6 {
				cancel(stop)
			}
		}
		var r *local.Result
		var err error
		if interrupted == 0 {
			r, err = local.Run(ctx, cfg, localtest.Schools(t), events)
		} else {
			r, err = local.Resume(ctx, cfg.Dir, localtest.Schools(t), events)
		}
		cancel(nil)
		have := int64(0)
		if r != nil {
			have = r.Draws.Run().Counts.WarmupLeapfrogs + r.Draws.Run().Counts.Leapfrogs
			r.Draws.Close()
		}
		if err == nil {
			break
		}
		if !errors.Is(err, stop) || r == nil || r.State != store.Interrupted {
			t.Fatal(err)
		}
		if have <= kept {
			t.Errorf("%d leapfrogs are kept, %d were before", have, kept)
		}
		kept = have
		interrupted++
	}
	if got, want := digests(t, cfg.Dir), digests(t, want); got != want || interrupted == 0 {
		t.Errorf("after %d interruptions: digests %v, want %v", interrupted, got, want)
	}
	a, err := store.ReadRun(cfg.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if b, err := store.ReadRun(want); err != nil || a.Counts != b.Counts {
		t.Errorf("after %d interruptions: %+v, want %+v (%v)", interrupted, a.Counts, b.Counts, err)
	}
	t.Logf("%d interruptions", interrupted)
}

// TestInterruptedBeforeItBegan checks that a run cancelled at once leaves a resumable directory.
func TestInterruptedBeforeItBegan(t *testing.T) {
	cfg := localtest.Short(9)
	want := localtest.Run(t, cfg)
	cfg.Dir = filepath.Join(t.TempDir(), "run")
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r, err := local.Run(ctx, cfg, localtest.Schools(t), nil)
	if !errors.Is(err, context.Canceled) || r == nil || r.Draws.Len(store.Sampling) != 0 {
		t.Fatalf("%+v, %v", r, err)
	}
	r.Draws.Close()
	if r, err = local.Resume(context.Background(), cfg.Dir, localtest.Schools(t), nil); err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
	if got, want := digests(t, cfg.Dir), digests(t, want); got != want {
		t.Errorf("digests %v, want %v", got, want)
	}
}

// killed stops a run without finalising it. Like a kill, it leaves what was durable at some flush.
func killed(t *testing.T, dir string, keep func(name string) bool) string {
	t.Helper()
	out := filepath.Join(t.TempDir(), "killed")
	if err := os.Mkdir(out, 0o755); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !keep(e.Name()) {
			continue
		}
		b, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(out, e.Name()), b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

// TestResumeAfterKill checks that whatever a kill leaves resumes to the same draws: only run.json, a readers' ledger
// older than the blocks, or a truncated log.
func TestResumeAfterKill(t *testing.T) {
	cfg := localtest.Short(10)
	want := localtest.Run(t, cfg)
	cfg.Draws = 60
	dir := localtest.Run(t, cfg)
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	ledger := read("ledger")
	if r, err := local.Extend(context.Background(), dir, 60, localtest.Schools(t), nil); err != nil {
		t.Fatal(err)
	} else {
		r.Draws.Close()
	}
	log := read("coordinator.log")
	bare := killed(t, want, func(name string) bool { return name == "run.json" || name == "data.arrow" })
	stale := killed(t, dir, func(name string) bool { return name != "ledger" })
	torn := killed(t, dir, func(name string) bool { return name != "ledger" && name != "coordinator.log" })
	for path, b := range map[string][]byte{
		filepath.Join(stale, "ledger"): ledger, filepath.Join(torn, "ledger"): ledger, filepath.Join(torn, "coordinator.log"): log[:len(log)-10],
	} {
		if err := os.WriteFile(path, b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if n := summarise(t, stale).Draws; n != 60 {
		t.Errorf("%d draws by an earlier ledger", n)
	}
	for name, dir := range map[string]string{"bare": bare, "an earlier ledger": stale, "a log that lacks its end": torn} {
		r, err := local.Resume(context.Background(), dir, localtest.Schools(t), nil)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		r.Draws.Close()
		if got, want := digests(t, dir), digests(t, want); got != want {
			t.Errorf("%s: digests %v, want %v", name, got, want)
		}
	}
}

// TestNoLog checks that a directory with only draws, as drey pull leaves it, is readable but not resumable, while one
// that has lost its log extends to the draws of a longer run.
func TestNoLog(t *testing.T) {
	whole := localtest.Run(t, localtest.Short(10))
	dir := killed(t, whole, func(name string) bool {
		return name == "run.json" || name == "data.arrow" || strings.HasPrefix(name, "segment-")
	})
	if _, err := local.Extend(context.Background(), dir, 10, localtest.Schools(t), nil); err == nil || !strings.Contains(err.Error(), "can't be resumed") {
		t.Errorf("extended without blocks: %v", err)
	}
	if n := summarise(t, dir).Draws; n != 120 {
		t.Errorf("%d draws after it", n)
	}
	dir = killed(t, whole, func(name string) bool { return name != "coordinator.log" })
	r, err := local.Extend(context.Background(), dir, 10, localtest.Schools(t), nil)
	if err != nil {
		t.Fatalf("extended without a log: %v", err)
	}
	r.Draws.Close()
	longer := localtest.Short(10)
	longer.Draws += 10
	if got, want := digests(t, dir), digests(t, localtest.Run(t, longer)); got != want {
		t.Errorf("digests %v, want %v", got, want)
	}
}

func summarise(t *testing.T, dir string) *results.Summary {
	t.Helper()
	d, err := results.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	s, err := results.Summarise(d, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestRefusals checks that invalid runs and invalid resumptions are reported before anything is written.
func TestRefusals(t *testing.T) {
	m := localtest.Schools(t)
	for name, c := range map[string]struct {
		change func(*plan.Config)
		want   string
	}{
		"chains":        {func(c *plan.Config) { c.Chains = 0 }, "chains: 0"},
		"draws":         {func(c *plan.Config) { c.Draws = -1 }, "draws: -1"},
		"too many":      {func(c *plan.Config) { c.Draws, c.Thin = 1<<20, 1<<13 }, "32 bits"},
		"engine":        {func(c *plan.Config) { c.Engine = "steam" }, `"steam"`},
		"metric":        {func(c *plan.Config) { c.Metric = "round" }, `"round"`},
		"save":          {func(c *plan.Config) { c.Save = []string{"nu"} }, `"nu"`},
		"exclude":       {func(c *plan.Config) { c.Exclude = []string{"mu", "tau", "theta", "theta_base"} }, "no site is left"},
		"both":          {func(c *plan.Config) { c.Save, c.Exclude = []string{"mu"}, []string{"mu"} }, `"mu"`},
		"init value":    {func(c *plan.Config) { c.InitStrategy = "value" }, "--init"},
		"init strategy": {func(c *plan.Config) { c.InitStrategy = "anywhere" }, "anywhere"},
		"init text":     {func(c *plan.Config) { c.Init.Text = []byte("{") }, "init"},
		"init number":   {func(c *plan.Config) { c.Init = plan.Document{Text: []byte(`{"mu": "a"}`), Source: "i.json"} }, `i.json: site "mu"`},
		"init shape":    {func(c *plan.Config) { c.Init.Text = []byte(`{"theta": [1, 2]}`) }, "shape [2], want [8]"},
		"init ragged":   {func(c *plan.Config) { c.Init.Text = []byte(`{"theta": [[1], [2, 3]]}`) }, "row 1"},
		"init site":     {func(c *plan.Config) { c.Init.Text = []byte(`{"nu": 1}`) }, `"nu"`},
		"init list":     {func(c *plan.Config) { c.Init.Text = []byte(`[{}, {}, {}]`) }, "length 3"},
		"mass text":     {func(c *plan.Config) { c.InverseMassMatrix.Text = []byte("[]") }, "inverse mass matrix"},
		"mass site":     {func(c *plan.Config) { c.InverseMassMatrix.Text = []byte(`{"theta": [1]}`) }, `"theta" is not a latent site`},
		"mass size":     {func(c *plan.Config) { c.InverseMassMatrix.Text = []byte(`{"mu": [1, 2]}`) }, "2 variances, want 1"},
		"mass sign":     {func(c *plan.Config) { c.InverseMassMatrix.Text = []byte(`{"mu": [0]}`) }, "not positive"},
		"mass asymmetric": {func(c *plan.Config) {
			c.Metric = "unit"
			c.InverseMassMatrix.Text = []byte(`{"sites": ["mu", "tau"], "dense": [[1, 2], [3, 4]]}`)
		}, "not symmetric"},
		"mass for diag": {func(c *plan.Config) {
			c.Metric = plan.MetricDefault
			c.InverseMassMatrix.Text = []byte(`{"sites": ["mu", "tau"], "dense": [[1, 0], [0, 4]]}`)
		}, "--metric diag-draws"},
		"mass indefinite": {func(c *plan.Config) {
			c.Metric = "dense"
			c.InverseMassMatrix.Text = []byte(`{"sites": ["mu", "theta_base"], "dense": [[1,0,0,0,0,0,0,0,0], [0,1,0,0,0,0,0,0,0], [0,0,1,0,0,0,0,0,0],
				[0,0,0,1,0,0,0,0,0], [0,0,0,0,1,0,0,0,0], [0,0,0,0,0,1,0,0,0], [0,0,0,0,0,0,1,0,0], [0,0,0,0,0,0,0,1,2], [0,0,0,0,0,0,0,2,4]]}`)
		}, "not positive definite"},
	} {
		cfg := localtest.Short(1)
		c.change(&cfg)
		_, err := local.Run(context.Background(), cfg, m, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want it to say %s", name, err, c.want)
		}
	}
	dir := localtest.Run(t, localtest.Short(1))
	if _, err := local.Extend(context.Background(), dir, 0, m, nil); err == nil {
		t.Error("extended by nothing")
	}
	other := m
	other.Model = otherModel(t)
	if _, err := local.Resume(context.Background(), dir, other, nil); err == nil || !strings.Contains(err.Error(), "the model has changed") {
		t.Errorf("resumed by another model: %v", err)
	}
	other.Model = otherData(t)
	if _, err := local.Resume(context.Background(), dir, other, nil); err == nil || !strings.Contains(err.Error(), "the data differ") {
		t.Errorf("resumed with other data: %v", err)
	}
}

// TestInputs: starts and an inverse mass matrix are kept in the directory, and a resumed run has them.
func TestInputs(t *testing.T) {
	cfg := localtest.Short(2)
	cfg.Chains, cfg.Metric = 2, "dense"
	cfg.Init = plan.Document{Text: []byte(`[{"mu": 1.5, "tau": 2}, {"mu": 3}]`), Source: "starts.json"}
	cfg.InverseMassMatrix = plan.Document{Text: []byte(`{"sites": ["tau", "mu"], "dense": [[2, 0.5], [0.5, 4]]}`), Source: "m.json"}
	want := localtest.Run(t, cfg)
	bare := killed(t, want, func(name string) bool {
		return !strings.HasPrefix(name, "segment") && !strings.HasPrefix(name, "blocks") && name != "ledger" && name != "coordinator.log"
	})
	r, err := local.Resume(context.Background(), bare, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	if digests(t, bare) != digests(t, want) {
		t.Error("a resumed run has other draws")
	}
	files := r.Draws.Run().Files
	if len(files) != 4 || files[1].Source != "starts.json" || files[2].Source != "m.json" || files[3].Name != store.LikelihoodFile {
		t.Errorf("inputs %+v", files)
	}
	cfg.Init.Text = []byte(`{"mu": 1.5}`)
	if digests(t, localtest.Run(t, cfg)) == digests(t, want) {
		t.Error("other starts give the same draws")
	}
}

// TestProgress: events come in order, and the last one says that all is done.
func TestProgress(t *testing.T) {
	cfg := localtest.Config(3)
	cfg.Draws, cfg.Thin, cfg.Kernel, cfg.TrajectoryLength = 4000, 100, string(chain.HMC), 2
	var n atomic.Int64
	var last local.Progress
	r, err := local.Run(context.Background(), cfg, localtest.Schools(t), func(p local.Progress) {
		n.Add(1)
		if last.Status != nil && (p.Status.Seconds < last.Status.Seconds || last.Status.State.Ended()) {
			t.Errorf("event at %v s after one at %v s", p.Status.Seconds, last.Status.Seconds)
		}
		last = p
	})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	s := last.Status
	if s.State != transport.Complete || last.Share() != 1 || s.Committed != 16_000 || s.Target != 16_000 || len(s.Chains) != 4 {
		t.Fatalf("last event %+v", s)
	}
	for i, c := range s.Chains {
		if c.StepSize <= 0 || c.Leapfrogs < 400_000 {
			t.Errorf("chain %d: %+v", i, c)
		}
	}
	if n.Load() < 2 {
		t.Errorf("%d events", n.Load())
	}
}

// TestFigures checks that R-hat and ESS are reported while a run is in progress, also after resuming.
func TestFigures(t *testing.T) {
	cfg := localtest.Config(3)
	cfg.Draws, cfg.LiveDiagnostics, cfg.Dir = 10_000_000, true, filepath.Join(t.TempDir(), "run")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	run := func(sample func(ctx context.Context, events func(local.Progress)) (*local.Result, error)) {
		seen := errors.New("seen")
		ctx, stop := context.WithCancelCause(ctx)
		r, err := sample(ctx, func(p local.Progress) {
			if all := p.Status.Parameters; len(all) == 10 && all[0].RHat < 1.1 && all[0].ESS > 100 && p.Status.Chains[3].Acceptance > 0.5 {
				stop(seen)
			}
		})
		if !errors.Is(err, seen) {
			t.Fatal(err)
		}
		r.Draws.Close()
	}
	run(func(ctx context.Context, events func(local.Progress)) (*local.Result, error) {
		return local.Run(ctx, cfg, localtest.Schools(t), events)
	})
	run(func(ctx context.Context, events func(local.Progress)) (*local.Result, error) {
		return local.Continue(ctx, cfg.Dir, local.ContinueOptions{LiveDiagnostics: true}, localtest.Schools(t), events)
	})
}

func otherModel(t testing.TB) *model.Model {
	return localtest.Bind(t, localtest.EightSchools, localtest.SchoolsData())
}

func otherData(t testing.TB) *model.Model {
	data := localtest.SchoolsData()
	data["y"] = []float64{28, 8, -3, 7, -1, 1, 18, 13}
	return localtest.Bind(t, localtest.NonCentred(), data)
}
