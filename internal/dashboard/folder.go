package dashboard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Folder is a Source: runs of this machine, by their directories, and among them one that this process makes.
type Folder struct {
	dir string

	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup // what reads directories

	mu   sync.Mutex // guards the field below
	runs map[transport.RunID]*kept
}

// kept is a run directory.
type kept struct {
	dir     string
	history History
	indexes store.Indexes

	follower *sink.Follower // that of read, which runs once at a time
	known    chan struct{}  // closed once the directory was read
	knows    sync.Once

	mu      sync.Mutex // guards the fields below
	reading bool
	at      time.Time // when it was read last, and how long that took
	took    time.Duration
	draws   int                  // that each chain has: a stop rule may have held before what was asked for
	figures *transport.RunStatus // that the follower told last
	judged  *verdict             // once it has ended
	ended   string               // its state and draws when it was judged

	own *own // nil where another process makes the run, or nobody does any more
}

// own is a run that this process makes.
type own struct {
	rule transport.StopRule
	stop func()

	mu     sync.Mutex // guards the fields below
	status *transport.RunStatus
	part   float64
	at     time.Time
}

// NewFolder returns the runs whose directories are in dir, or the one that dir is.
func NewFolder(dir string) *Folder {
	f := &Folder{dir: dir, runs: map[transport.RunID]*kept{}}
	f.life, f.end = context.WithCancel(context.Background())
	return f
}

// Close ends what reads directories.
func (f *Folder) Close() error {
	f.end()
	f.work.Wait()
	return nil
}

func newKept(dir string) *kept {
	return &kept{dir: dir, follower: sink.NewFollower(dir, 0), known: make(chan struct{})}
}

// Show has the folder show a run that this process makes, wherever its directory is. The function that it returns takes how the run is, and which part of it
// is done; stop ends the run.
func (f *Folder) Show(dir string, rule transport.StopRule, stop func()) func(*transport.RunStatus, float64) {
	k, o := newKept(dir), &own{rule: rule, stop: stop}
	k.own = o
	added := false
	return func(s *transport.RunStatus, part float64) {
		if !added { // its directory is there once it has a status
			run, err := store.ReadRun(dir)
			if err != nil {
				return
			}
			f.mu.Lock()
			f.runs[transport.RunID(run.ID)] = k
			f.mu.Unlock()
			added = true
		}
		k.history.Take(s, len(s.Chains))
		o.mu.Lock()
		defer o.mu.Unlock()
		o.status, o.part, o.at = s, part, time.Now()
	}
}

// dirs returns the run directories that there are.
func (f *Folder) dirs() ([]string, error) {
	if store.Exists(f.dir) {
		return []string{f.dir}, nil
	}
	entries, err := os.ReadDir(f.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var out []string
	for _, e := range entries {
		if path := filepath.Join(f.dir, e.Name()); store.Exists(path) {
			out = append(out, path)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, k := range f.runs {
		if k.own != nil && !slices.ContainsFunc(out, func(path string) bool { return same(path, k.dir) }) {
			out = append(out, k.dir)
		}
	}
	return out, nil
}

// same reports whether two paths are of one file.
func same(a, b string) bool {
	x, err := os.Stat(a)
	y, bad := os.Stat(b)
	return err == nil && bad == nil && os.SameFile(x, y)
}

// Overview implements Source.
func (f *Folder) Overview(context.Context) (*Overview, error) {
	dirs, err := f.dirs()
	if err != nil {
		return nil, err
	}
	out := &Overview{Runs: []Run{}, Workers: []Worker{}, Here: true}
	for _, dir := range dirs {
		at, _ := sink.Look(dir)
		if at == nil { // drey ls says that it is damaged
			continue
		}
		run := at.Run
		line := Run{
			ID: transport.RunID(run.ID), Name: filepath.Base(dir), Model: run.Model, State: at.State.String(), Ended: at.State.Ended(), Chains: uint32(run.Settings.Chains),
			Committed: at.Committed, Target: at.Target, Progress: Number(at.Progress), SecondsLeft: Number(math.NaN()),
		}
		if bytes, err := store.Size(dir); err == nil {
			line.Bytes = uint64(bytes)
		}
		if began, err := time.Parse(time.RFC3339, run.Created); err == nil {
			line.Submitted = began.UnixMilli()
		}
		f.mu.Lock()
		k := f.runs[line.ID]
		if k == nil {
			k = newKept(dir)
			f.runs[line.ID] = k
		}
		f.mu.Unlock()
		if s, part, _ := k.own.last(); s != nil {
			line.State, line.Ended, line.Committed, line.Target, line.Progress, line.SecondsLeft = s.State.String(), s.State.Ended(), s.Committed, s.Target, Number(part), Number(s.SecondsLeft)
		}
		out.Runs = append(out.Runs, line)
	}
	slices.SortStableFunc(out.Runs, func(a, b Run) int { return cmp.Compare(a.Submitted, b.Submitted) })
	return out, nil
}

// last returns how the run is, nil where that is not known.
func (o *own) last() (s *transport.RunStatus, part float64, at time.Time) {
	if o == nil {
		return nil, 0, at
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.status, o.part, o.at
}

// run returns a run directory.
func (f *Folder) run(ctx context.Context, id transport.RunID) (*kept, error) {
	for try := range 2 {
		f.mu.Lock()
		k := f.runs[id]
		f.mu.Unlock()
		if k != nil && store.Exists(k.dir) {
			return k, nil
		}
		if try == 0 { // it may have come since the list was read
			if _, err := f.Overview(ctx); err != nil {
				return nil, err
			}
		}
	}
	return nil, transport.Errorf(transport.NotFound, "page", "%s has no run %s", f.dir, id)
}

// Standing implements Source.
func (f *Folder) Standing(ctx context.Context, id transport.RunID) (*Standing, error) {
	k, err := f.run(ctx, id)
	if err != nil {
		return nil, err
	}
	name := filepath.Base(k.dir)
	if s, part, at := k.own.last(); s != nil && !s.State.Ended() {
		now := *s
		now.Run, now.Name, now.Chains = id, name, slices.Clone(s.Chains)
		for i := range now.Chains {
			now.Chains[i].Worker = "" // it is this process
		}
		out := &Standing{Status: &now, Age: time.Since(at), Chains: len(s.Chains), Part: part, Orders: []string{Stop}, History: &k.history, Rule: k.own.rule}
		if run, err := store.ReadRun(k.dir); err == nil {
			out.Advice = adviceNow(run, &now, len(s.Chains))
		}
		return out, nil
	}
	out, err := f.stored(ctx, k, id, name)
	if err == nil && k.own != nil {
		out.Rule = k.own.rule
	}
	return out, err
}

// restTimes is how many times as long as it took to read what is new of a directory passes until that is done again.
const restTimes = 20

// read reads what is new of the directory. What can't be read now may be there the next time.
func (k *kept) read(ctx context.Context, at *sink.Here) {
	began, chains := time.Now(), at.Run.Settings.Chains
	_ = k.follower.Advance(ctx, rememberedPoints, func(s *transport.RunStatus) {
		k.history.Take(s, chains)
		k.mu.Lock()
		defer k.mu.Unlock()
		k.figures = s
	})
	draws := 0
	if r, err := k.indexes.Open(k.dir); err == nil {
		draws = r.Len(store.Sampling)
		_ = r.Close() // it was read
	}
	key := fmt.Sprint(at.State, at.Committed)
	k.mu.Lock()
	k.draws = draws
	due := at.State.Ended() && k.ended != key
	k.mu.Unlock()
	if due {
		v, err := judge(ctx, k.dir, &k.history)
		k.mu.Lock()
		if k.judged = v; err == nil {
			k.ended = key
		}
		k.mu.Unlock()
	}
	k.mu.Lock()
	k.reading, k.at, k.took = false, time.Now(), time.Since(began)
	k.mu.Unlock()
	k.knows.Do(func() { close(k.known) })
}

// stored returns how a run is by what its directory has.
func (f *Folder) stored(ctx context.Context, k *kept, id transport.RunID, name string) (*Standing, error) {
	at, err := sink.Look(k.dir)
	if err != nil {
		return nil, err
	}
	chains := at.Run.Settings.Chains
	k.mu.Lock()
	if !k.reading && time.Since(k.at) > restTimes*k.took {
		k.reading = true
		f.work.Go(func() { k.read(f.life, at) })
	}
	k.mu.Unlock()
	select {
	case <-k.known:
	case <-ctx.Done():
	case <-time.After(answerTime): // the page shows what there is, and asks again
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	s, advice := transport.RunStatus{ESSRate: math.NaN(), NestedRHat: math.NaN()}, []string(nil)
	if k.figures != nil {
		s = *k.figures
		advice = adviceNow(at.Run, &s, chains)
	}
	history := &k.history
	if k.judged != nil && at.State.Ended() {
		s.Parameters, history, advice = k.judged.parameters, k.judged.history, k.judged.advice
	}
	took := at.Run.Seconds
	s.Run, s.Name, s.State, s.Committed, s.Target, s.SecondsLeft = id, name, at.State, at.Committed, at.Target, math.NaN()
	if all := uint64(k.draws * chains); at.State == transport.Complete && all > 0 {
		s.Committed, s.Target = all, all
	}
	s.NestedRHat = math.NaN() // no two chains begin at the same place
	s.Error, s.Seconds, s.Sampling = at.Run.Error, float64(took.Total), float64(took.Sampling)
	if _, ess := worst(&s); s.Sampling > 0 {
		s.ESSRate = ess / s.Sampling
	}
	return &Standing{Status: &s, Chains: chains, Part: at.Progress, History: history, Advice: advice}, nil
}

// Draws implements Source.
func (f *Folder) Draws(id transport.RunID) (*store.Reader, error) {
	k, err := f.run(context.Background(), id)
	if err != nil {
		return nil, err
	}
	return k.indexes.Open(k.dir)
}

// Order implements Source.
func (f *Folder) Order(ctx context.Context, id transport.RunID, o Order) error {
	k, err := f.run(ctx, id)
	if err != nil {
		return err
	}
	if s, _, _ := k.own.last(); s == nil || s.State.Ended() || o.Do != Stop {
		return transport.Errorf(transport.Invalid, "page", "a local dashboard can only stop the run that started it: use drey resume, extend or rm")
	}
	k.own.stop()
	return nil
}
