package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// run is what the packs of a run share on a worker: the manifest, the program, compiled once, and the decisions so far.
type run struct {
	digest   transport.Digest // of the manifest's bytes
	id       transport.RunID
	manifest *transport.Manifest
	job      *job.Job
	program  *chain.Program
	giveBack func() error  // says that program, which is borrowed, was closed; nil where it is the run's own
	sharing  *sharing      // of passes over the rows, or replicas; nil where there are none, or nobody to share them with
	took     time.Duration // to compile it
	abreast  int           // chains that a call of the program advances; 0: one

	ready chan struct{} // closed once there is a program, or an error
	err   error
	// abandoned says that whoever prepared it lost its lease meanwhile: another may try.
	abandoned bool
	users     int // leases and slots that have it; guarded by runs.mu

	share float64 // of the slots, beside other runs
	spent float64 // seconds of slots that it had, divided by its share; guarded by turns.mu, as the next one
	slots int     // that it has now

	mu        sync.Mutex // guards the fields below
	decisions []*transport.Decision
	cold      int // packs that have not ended warmup here
	// spare are columns of blocks that are encoded, whose memory the next blocks take.
	spare [][]transport.Column
}

// prepare reads the manifest, checks who made it, fetches what it names, and compiles the program.
func (w *worker) prepare(ctx context.Context, r *run, g *transport.Grant) error {
	text, err := load(ctx, w.cfg.Log, func(ctx context.Context) ([]byte, error) {
		return g.Manifest.Unpack(ctx, w.transport.Objects(transport.Inputs), transport.MaxContent)
	})
	if err != nil {
		r.abandoned = ctx.Err() != nil
		return fmt.Errorf("the manifest: %w", err)
	}
	if w.cfg.Verify != nil {
		if err := w.cfg.Verify(text, g.Key, g.Signature); err != nil {
			return fmt.Errorf("the manifest: %w", err)
		}
	}
	m, err := transport.Decode(text)
	if err != nil {
		return fmt.Errorf("the manifest: %w", err)
	}
	manifest, ok := m.(*transport.Manifest)
	if !ok {
		return fmt.Errorf("the manifest is a message of type %s", transport.NameOf(m))
	}
	r.manifest = manifest
	if !w.suits(manifest.Engine) {
		return unfit{fmt.Errorf("the run wants the engine %s, this worker has %s", manifest.Engine, w.cfg.Engine.Name()), mostPause}
	}
	if w.cfg.Local != nil {
		r.job = w.cfg.Local(r.digest)
	}
	if r.job == nil {
		r.job, err = load(ctx, w.cfg.Log, func(ctx context.Context) (*job.Job, error) {
			return job.Get(ctx, w.transport.Objects(transport.Inputs), manifest)
		})
		if errors.Is(err, job.ErrFolder) {
			return unfit{err, mostPause}
		}
		if err != nil {
			r.abandoned = ctx.Err() != nil
			return err
		}
		r.job.Limit(w.cfg.Memory)
	}
	cfg := r.job.Config
	if r.abreast = int(manifest.Width); !w.cfg.Lanes && r.job.Bundle.Surrogate == nil { // else they share passes over the rows
		r.abreast = chain.Abreast(r.job.Columns, r.abreast)
	}
	cfg.Batch = r.abreast
	var told string
	if about, err := store.ParseDescription(manifest.About); err == nil { // else there is no run directory that draws have to suit
		r.share = float64(about.Priority.Share()) / float64(store.Normal.Share())
		told = fmt.Sprint(about.Schema.Stats)
		cfg.Tells = func(name string) bool {
			return slices.ContainsFunc(about.Schema.Stats, func(s store.Site) bool { return s.Name == name })
		}
	}
	if w.cfg.Share && r.shares() {
		if r.sharing, err = w.share(r, g); err != nil {
			return errors.Join(err, r.job.Close())
		}
		if r.sharing.rows != nil {
			cfg.Pass = r.sharing
		} else {
			cfg.Errands = r.sharing
		}
	}
	if err := w.program(r, cfg, told); err != nil {
		return errors.Join(err, r.close())
	}
	return nil
}

// spread returns how many replicas of each chain move outside of its program.
func (r *run) spread() int { return r.job.Config.SpreadOver(r.job.Bundle.Manifest.Dimension) }

// shares reports whether chains have work done outside of their programs.
func (r *run) shares() bool { return r.job.Bundle.Surrogate != nil || r.spread() > 0 }

// program gives a run its program: that of runs like it, or one of its own.
func (w *worker) program(r *run, cfg chain.Config, told string) (err error) {
	compile := func() (p *chain.Program, err error) {
		begin := time.Now()
		err = chain.Guard(func() (err error) {
			p, err = chain.Compile(w.cfg.Engine, r.job.Bundle, r.job.Columns, cfg, r.job.Starts)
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
	defer func() { r.took = time.Since(begin) }()
	k := w.alike.borrow(r, told, compile)
	if k == nil {
		r.program, err = compile()
		return err
	}
	r.giveBack = func() error { return w.alike.giveBack(k) }
	p, err := k.program()
	if err == nil {
		r.program, r.job.Starts = p.On(r.job.Bundle, r.job.Columns), k.starts
	}
	return err
}

// close frees what the run has; nobody uses it any more.
func (r *run) close() error {
	var errs []error
	if r.program != nil {
		errs = append(errs, r.program.Close())
	}
	if r.giveBack != nil {
		errs = append(errs, r.giveBack())
	}
	if r.sharing != nil {
		errs = append(errs, r.sharing.Close())
	}
	return errors.Join(append(errs, r.job.Close())...)
}

// unfit ends a lease of a pack that can be made, though not by this worker now.
type unfit struct {
	error
	rest time.Duration // for which this worker asks for no packs
}

// suits reports whether the worker's engine is the one of a name: "xla" is any of XLA's.
func (w *worker) suits(engine string) bool {
	name := w.cfg.Engine.Name()
	return engine == "" || engine == name || strings.HasPrefix(name, engine+":")
}

// fetch repeats what is unavailable until ctx ends.
func fetch[T any](ctx context.Context, get func(context.Context) (T, error)) (T, error) {
	for pause := firstRetry; ; pause = min(2*pause, lastRetry) {
		out, err := get(ctx)
		if err == nil || transport.KindOf(err) != transport.Unavailable || ctx.Err() != nil {
			return out, err
		}
		if err := sleep(ctx, pause); err != nil {
			return out, err
		}
	}
}

// passed is fetch of what a lease goes on from. Where that is lost or damaged the lease ends, not the run: with the next one the coordinator puts it
// there anew.
func passed[T any](ctx context.Context, what string, get func(context.Context) (T, error)) (T, error) {
	out, err := fetch(ctx, get)
	if err == nil {
		return out, nil
	}
	kind := transport.KindOf(err)
	if err = fmt.Errorf("%s: %w", what, err); kind == transport.Corrupt || kind == transport.NotFound {
		err = unfit{err, lastRetry}
	}
	return out, err
}

// damagedTime is how long an object that is lost or damaged is asked for again: another server may have it whole, or somebody puts it there anew.
const damagedTime = 30 * time.Second

// load is fetch of a run's objects, which were all there when it was submitted: what is lost or damaged it asks for again for a while.
func load[T any](ctx context.Context, log *slog.Logger, get func(context.Context) (T, error)) (T, error) {
	for tries := 0; ; tries++ {
		out, err := fetch(ctx, get)
		kind := transport.KindOf(err)
		if err == nil || kind != transport.Corrupt && kind != transport.NotFound {
			return out, err
		}
		if tries > int(damagedTime/lastRetry) {
			return out, fmt.Errorf("%w: submit the same model and data again, which puts them back, then resume this run", err)
		}
		if tries == 0 {
			log.Warn("the run's program or data are lost or damaged where NATS keeps them: they are asked for again for half a minute", "reason", err)
		}
		if err := sleep(ctx, lastRetry); err != nil {
			return out, err
		}
	}
}

// sleep waits, and returns why ctx ended if it did before.
func sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// chill and warm count the packs in warmup; with the last of them goes what only warmup needs, which holds copies of the data.
func (r *run) chill() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cold++
}

func (r *run) warm() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cold--; r.cold > 0 {
		return nil
	}
	return errors.Join(r.program.FreeStarts(), r.program.FreeTuner())
}

// columns returns the columns of a block whose draws are kept. What is in them is another block's.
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

// recycle takes columns that nobody refers to any more.
func (r *run) recycle(columns []transport.Column) {
	if len(columns) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spare = append(r.spare, columns)
}
