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

	"github.com/drey-sampler/drey/internal/cluster/monitor"
	"github.com/drey-sampler/drey/internal/cluster/pace"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Folder is the Source for local run directories, which may include a run of this process.
type Folder struct {
	dir     string
	checker *monitor.Checker

	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup // goroutines that read directories

	mu   sync.Mutex // guards the field below
	runs map[transport.RunID]*localRun
}

// localRun is the cached state of a run directory.
type localRun struct {
	dir     string
	history History
	indexes store.Indexes
	fit     storedFit

	follower *monitor.Follower // used only by read, which never runs concurrently
	known    chan struct{}     // closed once the directory was read
	knows    sync.Once

	mu      sync.Mutex // guards the fields below
	reading bool
	at      time.Time // time and duration of the last read
	took    time.Duration
	draws   int                  // per chain; a stop rule may have ended the run early
	status  *transport.RunStatus // the follower's latest status
	final   *finalSummary        // once it has ended
	ended   string               // state and draw count of the final summary

	own *ownRun // nil unless this process is running it
}

// ownRun is a run of this process.
type ownRun struct {
	rule transport.StopRule
	stop func()

	mu     sync.Mutex // guards the field below
	latest snapshot
}

// snapshot is the latest report of a run of this process.
type snapshot struct {
	Progress      // its Status is nil before the first report
	fit      *Fit // nil for a sampler
	at       time.Time
}

// NewFolder returns the Source for the run directories in dir, or for dir itself if it is one.
func NewFolder(dir string) *Folder {
	f := &Folder{dir: dir, checker: monitor.NewChecker(), runs: map[transport.RunID]*localRun{}}
	f.life, f.end = context.WithCancel(context.Background())
	return f
}

// Close stops the goroutines that read directories.
func (f *Folder) Close() error {
	f.end()
	f.work.Wait()
	return f.checker.Close()
}

func newLocalRun(dir string) *localRun {
	return &localRun{dir: dir, follower: monitor.NewFollower(dir, 0), known: make(chan struct{})}
}

// Show adds a run of this process, wherever its directory is. stop ends the run. The returned function reports its
// progress.
func (f *Folder) Show(dir string, rule transport.StopRule, stop func()) func(Progress) {
	k, o := newLocalRun(dir), &ownRun{rule: rule, stop: stop}
	k.own = o
	added := false
	var fit *Fit
	return func(p Progress) {
		if !added { // its directory exists by the first status
			run, err := store.ReadRun(dir)
			if err != nil {
				return
			}
			f.mu.Lock()
			f.runs[transport.RunID(run.ID)] = k
			f.mu.Unlock()
			added, fit = true, newFit(run)
		}
		k.history.Record(p.Status, len(p.Status.Chains))
		if fit != nil {
			fit = new(*fit) // requests may be reading the last one
			fit.add(int(p.Steps), p.Loss)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		o.latest = snapshot{p, fit, time.Now()}
	}
}

// dirs lists the run directories.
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
		if k.own != nil && !slices.ContainsFunc(out, func(path string) bool { return sameFile(path, k.dir) }) {
			out = append(out, k.dir)
		}
	}
	return out, nil
}

// sameFile reports whether two paths name the same file.
func sameFile(a, b string) bool {
	x, err := os.Stat(a)
	y, bad := os.Stat(b)
	return err == nil && bad == nil && os.SameFile(x, y)
}

// listPatience is how long the list waits for the verdict of a run that it shows for the first time.
const listPatience = 500 * time.Millisecond

// Overview implements Source.
func (f *Folder) Overview(ctx context.Context) (*Overview, error) {
	dirs, err := f.dirs()
	if err != nil {
		return nil, err
	}
	out := &Overview{Runs: []Run{}, Workers: []Worker{}, Here: true}
	ended := map[transport.RunID]string{}
	for _, dir := range dirs {
		at, _ := sink.Look(dir)
		if at == nil { // damaged, which drey ls reports
			continue
		}
		line := f.listed(dir, at)
		if out.Runs = append(out.Runs, line); line.Ended && at.State.Ended() {
			ended[line.ID] = dir
		}
	}
	slices.SortStableFunc(out.Runs, func(a, b Run) int { return cmp.Compare(a.Submitted, b.Submitted) })
	stored := make([]string, len(out.Runs))
	for i := range stored {
		stored[i] = ended[out.Runs[i].ID]
	}
	for i, v := range f.checker.Lookup(ctx, stored, listPatience) {
		if stored[i] != "" {
			out.Runs[i].setVerdict(v)
		}
	}
	return out, nil
}

// listed returns the row of a run directory, with its live verdict if that is known.
func (f *Folder) listed(dir string, at *sink.Here) Run {
	run := at.Run
	line := Run{
		ID: transport.RunID(run.ID), Name: filepath.Base(dir), Model: run.Model, State: at.State.String(), Ended: at.State.Ended(), Chains: uint32(run.Settings.Chains),
		Committed: at.Committed, Target: at.Target, Progress: Number(at.Progress), SecondsLeft: Number(at.SecondsLeft), Fit: verdict.IsFit(run),
	}
	line.setPhase(at.Phase)
	if bytes, err := store.Size(dir); err == nil {
		line.Bytes = uint64(bytes)
	}
	if began, err := time.Parse(time.RFC3339, run.Created); err == nil {
		line.Submitted = began.UnixMilli()
	}
	f.mu.Lock()
	k := f.runs[line.ID]
	if k == nil {
		k = newLocalRun(dir)
		f.runs[line.ID] = k
	}
	f.mu.Unlock()
	k.mu.Lock()
	s := k.status
	k.mu.Unlock()
	if own := k.own.last(); own.Status != nil {
		s = own.Status
		line.State, line.Ended, line.Committed, line.Target, line.Progress = s.State.String(), s.State.Ended(), s.Committed, s.Target, Number(own.part())
		line.setPhase(s.Phase)
		if !line.Fit {
			line.SecondsLeft = Number(s.SecondsLeft)
		}
	}
	var live verdict.Verdict
	if s != nil {
		live = verdict.OfStatus(s)
	}
	line.setVerdict(live)
	return line
}

// last returns the latest report. o may be nil.
func (o *ownRun) last() snapshot {
	if o == nil {
		return snapshot{}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.latest
}

// part returns the completed share of warmup or, after it, of the draws.
func (s *snapshot) part() (sum float64) {
	if s.Status.State != transport.Warming || s.Status.Phase != "" {
		return pace.Drawn(s.Status.Committed, s.Status.Expected, s.Status.Target)
	}
	for _, x := range s.Warmed {
		sum += x / float64(len(s.Warmed))
	}
	return sum
}

// run returns the cached state of a run.
func (f *Folder) run(ctx context.Context, id transport.RunID) (*localRun, error) {
	for try := range 2 {
		f.mu.Lock()
		k := f.runs[id]
		f.mu.Unlock()
		if k != nil && store.Exists(k.dir) {
			return k, nil
		}
		if try == 0 { // it may have been created since the last listing
			if _, err := f.Overview(ctx); err != nil {
				return nil, err
			}
		}
	}
	return nil, transport.Errorf(transport.NotFound, "page", "%s has no run %s", f.dir, id)
}

// Detail implements Source.
func (f *Folder) Detail(ctx context.Context, id transport.RunID) (*RunDetail, error) {
	k, err := f.run(ctx, id)
	if err != nil {
		return nil, err
	}
	name := filepath.Base(k.dir)
	if own := k.own.last(); own.Status != nil && !own.Status.State.Ended() {
		s := own.Status
		now := *s
		now.Run, now.Name, now.Chains = id, name, slices.Clone(s.Chains)
		for i := range now.Chains {
			now.Chains[i].Worker = "" // it is this process
		}
		out := &RunDetail{
			Status: &now, Age: time.Since(own.at), Chains: len(s.Chains), Part: own.part(), Actions: []string{Stop}, History: &k.history,
			Rule: k.own.rule, Fit: own.fit, Warmed: own.Warmed,
		}
		if run, err := store.ReadRun(k.dir); err == nil {
			out.About = aboutOf(run)
			out.Advice = liveWarnings(run, &now, len(s.Chains))
		}
		return out, nil
	}
	out, err := f.storedDetail(ctx, k, id, name)
	if err == nil && k.own != nil {
		out.Rule = k.own.rule
	}
	return out, err
}

// idleFactor is the pause between reads of a directory, as a multiple of the time that the last read took.
const idleFactor = 20

// endedKey identifies the draws and checks that a final summary covers.
func endedKey(at *sink.Here) string { return fmt.Sprint(at.State, at.Committed, checksKey(at.Run)) }

// read reads the new draws of the directory. After an error, the next read tries again.
func (k *localRun) read(ctx context.Context, at *sink.Here) {
	began, chains := time.Now(), at.Run.Settings.Chains
	_ = k.follower.Advance(ctx, backfillPoints, func(s *transport.RunStatus) {
		k.history.Record(s, chains)
		k.mu.Lock()
		defer k.mu.Unlock()
		k.status = s
	})
	draws := 0
	if r, err := k.indexes.Open(k.dir); err == nil {
		draws = r.Len(store.Sampling)
		_ = r.Close() // read-only
	}
	key := endedKey(at)
	k.mu.Lock()
	k.draws = draws
	due := at.State.Ended() && k.ended != key
	k.mu.Unlock()
	if due {
		v, err := summarise(ctx, k.dir, &k.history)
		k.mu.Lock()
		if k.final = v; err == nil {
			k.ended = key
		}
		k.mu.Unlock()
	}
	k.mu.Lock()
	k.reading, k.at, k.took = false, time.Now(), time.Since(began)
	k.mu.Unlock()
	k.knows.Do(func() { close(k.known) })
}

// storedDetail returns the state of a run from its directory.
func (f *Folder) storedDetail(ctx context.Context, k *localRun, id transport.RunID, name string) (*RunDetail, error) {
	at, err := sink.Look(k.dir)
	if err != nil {
		return nil, err
	}
	chains := at.Run.Settings.Chains
	k.mu.Lock()
	if !k.reading && time.Since(k.at) > idleFactor*k.took {
		k.reading = true
		f.work.Go(func() { k.read(f.life, at) })
	}
	k.mu.Unlock()
	select {
	case <-k.known:
	case <-ctx.Done():
	case <-time.After(answerTime): // show what is known; the client polls again
	}
	var final []byte
	if at.State.Ended() {
		final = f.checker.Lookup(ctx, []string{k.dir}, listPatience)[0].Encode()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	s, advice := transport.RunStatus{ESSRate: math.NaN(), NestedRHat: math.NaN()}, []string(nil)
	if k.status != nil {
		s = *k.status
		advice = liveWarnings(at.Run, &s, chains)
	}
	if final != nil {
		s.Verdict = final
	}
	took := at.Run.Seconds
	s.Run, s.Name, s.State, s.Committed, s.Target, s.SecondsLeft = id, name, at.State, at.Committed, at.Target, at.SecondsLeft
	s.Phase, s.Expected = at.Phase, at.Expected
	if all := uint64(k.draws * chains); at.State == transport.Complete && all > 0 {
		s.Committed, s.Target = all, all
	}
	s.NestedRHat = math.NaN() // no two chains share a starting point
	s.Error, s.Seconds, s.Sampling = at.Run.Error, float64(took.Total), float64(took.Sampling)
	if _, ess := progress.Worst(&s); s.Sampling > 0 {
		s.ESSRate = ess / s.Sampling
	}
	out := &RunDetail{Status: &s, Chains: chains, Part: at.Progress, History: &k.history, Advice: advice, About: aboutOf(at.Run)}
	if k.final != nil && at.State.Ended() {
		k.final.apply(out)
	} else {
		out.Fit = k.fit.read(k.dir, at.Run)
	}
	return out, nil
}

// Draws implements Source.
func (f *Folder) Draws(id transport.RunID) (*store.Reader, error) {
	k, err := f.run(context.Background(), id)
	if err != nil {
		return nil, err
	}
	return k.indexes.Open(k.dir)
}

// Apply implements Source.
func (f *Folder) Apply(ctx context.Context, id transport.RunID, o Action) error {
	k, err := f.run(ctx, id)
	if err != nil {
		return err
	}
	if s := k.own.last().Status; s == nil || s.State.Ended() || o.Do != Stop {
		return transport.Errorf(transport.Invalid, "page", "a local dashboard can only stop the run that started it: use drey resume, extend or rm")
	}
	k.own.stop()
	return nil
}
