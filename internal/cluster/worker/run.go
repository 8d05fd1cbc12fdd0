package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/worker/peers"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// run is what a worker's packs of one run share: the manifest, the compiled program and the decisions so far.
type run struct {
	digest         transport.Digest // of the manifest's bytes
	id             transport.RunID
	began          time.Time // to be prepared
	manifest       *transport.Manifest
	job            *job.Job
	args           task.Encoded // of a pure job
	rows           shards.Table // that a pure job reads, or nil
	releaseRows    func() error
	progress       pass.Progress // of a pure job's passes
	program        *chain.Program
	deferred       *deferredSampler   // nil if program was compiled with the rest
	releaseProgram func() error       // releases the cached program after this run's is closed; nil if it is not from the cache
	sharing        *peers.Sharing     // splits passes over rows between workers; nil if there are none or no peers
	replicas       *replicaMap        // likewise for replicas
	rounds         roundPrograms      // of a lockstep warmup
	compileTime    time.Duration      // compile time
	batchSize      int                // chains advanced per call of the program; 0 means one
	parts          int                // as in store.PlanFacts
	tiles          int                // as in chain.Packing
	watchdog       *watchdog.Watchdog // of its programs; leases and peers hold it while they want results
	engine         *runEngine         // compiles its programs; nil for a pure job
	footprint      footprint
	parsed         parsedDecision

	ready chan struct{} // closed once program or err is set
	err   error
	// abandoned means that the lease ended during preparation, so another lease may retry.
	abandoned bool
	users     int  // reference count of leases and slots; guarded by runs.mu
	discarded bool // it must not be opened again; likewise

	weight   float64 // scheduling weight
	vruntime float64 // slot seconds used, divided by weight; guarded by scheduler.mu, as is the next field
	slots    int     // slots it occupies now

	mu        sync.Mutex // guards the fields below
	decisions []*transport.Decision
	inWarmup  int // packs on this worker that are still in warmup
	// spare holds the columns of encoded blocks, for reuse by later blocks.
	spare [][]transport.Column
}

// manifestOf reads a grant's manifest, and verifies its signature.
func (w *worker) manifestOf(ctx context.Context, g *transport.Grant) (*transport.Manifest, error) {
	text, err := fetchInput(ctx, w.cfg.Log, func(ctx context.Context) ([]byte, error) {
		return g.Manifest.Unpack(ctx, w.transport.Objects(transport.Inputs), transport.MaxContent)
	})
	if err == nil && w.cfg.Verify != nil {
		err = w.cfg.Verify(task.Signed(text), g.Key, g.Signature)
	}
	if err != nil {
		return nil, fmt.Errorf("the manifest: %w", err)
	}
	m, err := transport.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("the manifest: %w", err)
	}
	manifest, ok := m.(*transport.Manifest)
	if !ok {
		return nil, fmt.Errorf("the manifest is a message of type %s", transport.NameOf(m))
	}
	return manifest, nil
}

// prepare reads the manifest, fetches the objects it names and compiles the program.
func (w *worker) prepare(ctx context.Context, r *run, g *transport.Grant) error {
	r.began = time.Now()
	if !w.cfg.Own { // other workers may reach the storage, and the coordinator retries if none does
		ctx = objectstore.Impatient(ctx)
	}
	manifest, err := w.manifestOf(ctx, g)
	if err != nil {
		r.abandoned = ctx.Err() != nil
		return err
	}
	r.manifest = manifest
	if r.isJob() {
		return w.prepareJob(ctx, r, g)
	}
	if !w.hasEngine(manifest.Engine) {
		return unfit{fmt.Errorf("the run requires the engine %s, but this worker has %s", manifest.Engine, w.cfg.Engine.Name()), maxPause}
	}
	if w.cfg.Local != nil {
		r.job = w.cfg.Local(r.digest)
	}
	if r.job == nil {
		r.job, err = fetchInput(ctx, w.cfg.Log, func(ctx context.Context) (*job.Job, error) {
			return w.fetchJob(ctx, r)
		})
		if err != nil {
			r.abandoned = ctx.Err() != nil
			return err
		}
		job.LimitRows(r.job.Config.Rows, w.cfg.Memory)
	}
	if err = w.compileWithin(r, g); err == nil && !r.deferred.pending() {
		err = w.reserveProgram(ctx, r)
	}
	if err != nil {
		r.abandoned = ctx.Err() != nil
		return errors.Join(err, r.close())
	}
	if !r.deferred.pending() && r.program.Footprint().Worker >= largeSlot {
		debug.FreeOSMemory()
	}
	return nil
}

// largeSlot is the size of a slot's sessions, in bytes, from which the compiler's garbage is released before they are
// opened. They are outside Go's heap, and so can't reuse it.
const largeSlot = 64 << 20

// compileRun compiles the program of a run whose job has been loaded. After an error the caller closes the run.
func (w *worker) compileRun(r *run, g *transport.Grant) (err error) {
	cfg, manifest := r.job.Config, r.manifest
	r.watchdog = w.newWatchdog(r.job)
	r.engine = newRunEngine(w.cfg.Engine)
	if r.batchSize = int(manifest.Width); !w.cfg.Lanes && r.job.Bundle.Surrogate == nil { // with a surrogate, chains share passes over the rows
		r.batchSize = chain.BatchWidth(r.job.Columns, r.batchSize)
	}
	wanted := w.packings.atMost(r.id, w.firstPacking(r.batchSize))
	cfg, r.batchSize, r.tiles = cfg.With(wanted), wanted.Batch, wanted.Tiles
	var told string
	if about, err := store.ParseDescription(manifest.About); err == nil { // otherwise there is no run directory whose schema the draws must match
		r.weight = float64(about.Priority.Share()) / float64(store.Normal.Share())
		told = fmt.Sprint(about.Schema.Stats)
		if about.Plan != nil {
			r.parts = about.Plan.Facts.Parts
		}
		cfg.KeepStatistic = func(name string) bool {
			return slices.ContainsFunc(about.Schema.Stats, func(s store.Site) bool { return s.Name == name })
		}
	}
	switch {
	case !w.cfg.Share:
	case r.spread() > 0:
		if r.replicas, err = w.shareReplicas(r, g); err != nil {
			return err
		}
		cfg.ReplicaMap = r.replicas
	case r.job.Bundle.Surrogate != nil:
		if r.sharing, err = w.share(r, g); err != nil {
			return err
		}
		cfg.Pass = r.sharing.Sums
		if cfg.Rows != nil {
			cfg.Rows = r.sharing.Team
		}
	}
	compile := func() error { return w.compileSampler(r, cfg, told, wanted) }
	forPeer := g.Lease.Epoch == 0 // those of leases start at 1
	if forPeer && r.sharing != nil {
		r.deferred = w.deferSampler(r, compile)
		return nil
	}
	return compile()
}

// compileSampler sets a run's program, with the wanted packing if that fits in a device.
func (w *worker) compileSampler(r *run, cfg chain.Config, told string, wanted chain.Packing) error {
	if err := w.program(r, cfg, told); err != nil {
		return w.notCompiled(r, err)
	}
	if got := r.program.Packing(); got != wanted {
		r.batchSize, r.tiles = got.Batch, got.Tiles
		w.notify(r, fmt.Sprintf("%s: running %s, to fit in the %s of a device", w.cfg.Engine.Name(), got, phrase.Bytes(engine.DevicesOf(w.cfg.Engine).Memory)))
	}
	return w.reportPacking(r)
}

// notCompiled marks XLA's failure to compile a run that names no engine, which the coordinator then gives to wasm workers.
func (w *worker) notCompiled(r *run, err error) error {
	if r.manifest.Engine != "" || w.cfg.Own || !engines.Of(w.cfg.Engine).CompilesSlowly {
		return w.markDeviceMemory(err)
	}
	return fmt.Errorf("%s%s cannot compile the model: %w", transport.NotCompiled, w.cfg.Engine.Name(), err)
}

// isJob reports whether the run is a pure job, which has neither job nor program: see job.go.
func (r *run) isJob() bool { return task.KindOf(r.manifest) != "" }

// lanes returns the number of chains, or tasks of a round, that a slot advances in one call.
func (r *run) lanes() int { return max(1, r.batchSize) }

// spread returns the number of replicas per chain that are moved outside the chain's program.
func (r *run) spread() int { return r.job.Config.ConcurrentReplicas(r.job.Bundle.Manifest.Dimension) }

// program sets a run's program, from the cache or by compiling it.
func (w *worker) program(r *run, cfg chain.Config, told string) (err error) {
	watched := r.watchdog.Engine(r.engine.engine)
	compile := func() (p *chain.Program, err error) {
		begin := time.Now()
		err = chain.Guard(func() (err error) {
			p, err = chain.CompileToFit(watched, chain.Inputs{Bundle: r.job.Bundle, Columns: r.job.Columns, Starts: r.job.Starts}, cfg, w.cfg.Slots)
			return err
		})
		took := time.Since(begin)
		w.cfg.Log.Info("program compiled", "run", r.id, "program", r.manifest.Program.Digest, "seconds", took.Seconds())
		if w.cfg.Watcher != nil {
			w.cfg.Watcher.Compiled(took)
		}
		return p, err
	}
	begin := time.Now()
	defer func() { r.compileTime = time.Since(begin) }()
	k := w.programs.acquire(r, told, compile)
	if k == nil {
		r.program, err = compile()
		return err
	}
	r.releaseProgram = func() error { return w.programs.release(k) }
	p, err := k.program()
	if err == nil {
		r.program, r.job.Starts, r.watchdog = p.WithDataAndSeed(r.job.Bundle, r.job.Columns, cfg.Seed), k.starts, k.watchdog
		r.engine = k.engine
	}
	return err
}

// close frees the run's resources. It must no longer be in use.
func (r *run) close() error {
	if r.job == nil {
		return r.closeJob()
	}
	errs := []error{r.rounds.close()}
	if r.program != nil {
		errs = append(errs, r.program.Close())
	}
	if r.releaseProgram != nil {
		errs = append(errs, r.releaseProgram())
	}
	if r.sharing != nil {
		errs = append(errs, r.sharing.Close())
	}
	if r.replicas != nil {
		errs = append(errs, r.replicas.Close())
	}
	return errors.Join(append(errs, r.job.Close())...)
}

// unfit is the cause of a lease whose pack is valid but cannot be run by this worker now.
type unfit struct {
	error
	backoff time.Duration // how long the worker then requests no packs
}

func (u unfit) Unwrap() error { return u.error }

// hasEngine reports whether the worker's engine matches a name. "xla" matches any XLA backend.
func (w *worker) hasEngine(wanted string) bool {
	name := w.cfg.Engine.Name()
	return wanted == "" || wanted == name || strings.HasPrefix(name, wanted+":")
}

// retry calls get with exponential backoff while it fails with Unavailable, until ctx ends.
func retry[T any](ctx context.Context, get func(context.Context) (T, error)) (T, error) {
	for pause := minBackoff; ; pause = min(2*pause, maxBackoff) {
		out, err := get(ctx)
		if err == nil || transport.KindOf(err) != transport.Unavailable || ctx.Err() != nil {
			return out, err
		}
		if err := concurrent.Sleep(ctx, pause); err != nil {
			return out, err
		}
	}
}

// fetchResumeData is retry for the objects that a lease resumes from. If one is lost or corrupt the lease ends but the
// run does not, because the coordinator stores it again for the next lease.
func fetchResumeData[T any](ctx context.Context, what string, get func(context.Context) (T, error)) (T, error) {
	out, err := retry(ctx, get)
	if err == nil {
		return out, nil
	}
	kind := transport.KindOf(err)
	if err = fmt.Errorf("%s: %w", what, err); kind == transport.Corrupt || kind == transport.NotFound {
		err = unfit{err, maxBackoff}
	}
	return out, err
}

// corruptRetryTime is how long a lost or corrupt input is retried. Another server may have an intact copy, or it may be
// uploaded again.
const corruptRetryTime = 30 * time.Second

// fetchInput is retry for a run's inputs, which all existed at submission. It also retries lost or corrupt objects for
// a while.
func fetchInput[T any](ctx context.Context, log *slog.Logger, get func(context.Context) (T, error)) (T, error) {
	for tries := 0; ; tries++ {
		out, err := retry(ctx, get)
		kind := transport.KindOf(err)
		if err == nil || kind != transport.Corrupt && kind != transport.NotFound {
			return out, err
		}
		if tries > int(corruptRetryTime/maxBackoff) {
			return out, fmt.Errorf("%w: submit the same model and data again, which puts them back, then resume this run", err)
		}
		if tries == 0 {
			log.Warn("the run's program or data are missing or corrupt in NATS; retrying for 30 s", "reason", err)
		}
		if err := concurrent.Sleep(ctx, maxBackoff); err != nil {
			return out, err
		}
	}
}

// enterWarmup and leaveWarmup count the packs in warmup. When the last one leaves, the programs that only warmup needs
// are freed, along with their copies of the data.
func (r *run) enterWarmup() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inWarmup++
}

func (r *run) leaveWarmup() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.inWarmup--; r.inWarmup > 0 {
		return nil
	}
	return errors.Join(r.program.FreeStarts(), r.program.FreeTuner())
}

// columns returns columns for a block whose draws are stored. They may contain another block's data.
func (r *run) columns() []transport.Column {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := len(r.spare); n > 0 {
		out := r.spare[n-1]
		r.spare = r.spare[:n-1]
		return out
	}
	return columnsOf(r.program.Statistics(), r.program.Sites())
}

// recycle returns unreferenced columns to the pool.
func (r *run) recycle(columns []transport.Column) {
	if len(columns) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spare = append(r.spare, columns)
}
