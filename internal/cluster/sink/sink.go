package sink

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/monitor"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// View is read access to a coordinator's replicated state, on a leader or a follower. It is safe for concurrent use.
type View interface {
	// Runs returns all runs.
	Runs() []transport.RunID
	// Manifest returns a run's manifest, or an error of kind NotFound.
	Manifest(ctx context.Context, run transport.RunID) (*transport.Manifest, error)
	// Ledger returns a run's committed blocks and its status.
	Ledger(run transport.RunID) (store.Ledger, Ending, error)
	// WarmupModes returns store.Warmed.Modes, which Ledger leaves out because it may take a download.
	WarmupModes(ctx context.Context, run transport.RunID) []store.WarmupMode
	// LastDecision returns the encoded adapt.Decision that ended a pooled warmup, or nil if there is none.
	LastDecision(ctx context.Context, run transport.RunID) ([]byte, error)
	// Lineage returns the digests of a pack's committed blocks, starting at index from.
	Lineage(run transport.RunID, pack transport.PackID, from uint64) []transport.Digest
}

// Ledger is the sink's interface to the leader. It is safe for concurrent use.
type Ledger interface {
	View
	// Commit adds durable blocks to the ledger and returns a verdict for each. After an error the outcome is unknown,
	// and the caller should retry.
	Commit(ctx context.Context, entries []transport.LedgerEntry) ([]transport.Verdict, error)
	// Refused reports a block that can never be committed, however often it is sent.
	Refused(ctx context.Context, b *transport.Block, reason error)
}

// Ending is a run's outcome. State is empty while the run is active.
type Ending struct {
	State store.State // Done, Failed, or Interrupted if it was stopped
	Error string      // why it failed
	// StoppedAfter is the time limit, if that is what stopped the run.
	StoppedAfter string

	Seconds store.Seconds // elapsed so far
	Warmup  *store.Warmed // nil during warmup
	MadeBy  []store.Maker // the versions that produced it, if there was more than one
	Classes []string      // the replay classes of its workers; none before the first lease
}

// Config configures a Sink.
type Config struct {
	// Path returns the directory of a run.
	Path func(transport.RunID) string
	// Files holds the options for run directories.
	Files store.Options
	// Inputs holds the input files that manifests name. If it is nil, as it must be when Open is set, inputs are not
	// copied.
	Inputs transport.Objects
	// Group is the set of coordinators that each keep a full copy of the draws. It is nil for a standalone coordinator.
	Group *Group
	// Open returns the block store for a run. If it is nil, directories are created on demand at Path.
	Open func(run transport.RunID, m *transport.Manifest) (Blocks, error)
	// Draws, if not nil, is what the monitor reads instead of the directory at Path.
	Draws verdict.Draws
	// Linger is how long blocks may wait to be batched with others while Busy reports that more are being sampled. The
	// default, 0, means no waiting.
	Linger time.Duration
	Busy   func() bool
	// Figures enables the diagnostics and verdicts of runs, for status displays.
	Figures bool
	// Faulty, if not nil, is called with the reason each time a run's blocks cannot be stored or committed.
	Faulty func(run transport.RunID, err error)
	Log    *slog.Logger
}

// Blocks stores a run's blocks. It is a *store.BlockWriter, which documents the methods, or an in-memory equivalent.
type Blocks interface {
	Run() store.Run
	Needs(pack uint32, index uint64, digest [sha256.Size]byte) bool
	Has(pack uint32, digest [sha256.Size]byte) bool
	Write(blocks []store.Block) error
	Ledger() store.Ledger
	State(pack uint32, digest [sha256.Size]byte) ([]byte, error)
	Lose(pack uint32, digest [sha256.Size]byte)
	SetLedger(l store.Ledger) error
	Counts() (store.RunCounts, error)
	Update(change func(*store.Run)) error
	Close() error
}

// Sink stores the blocks of all runs. It is safe for concurrent use.
type Sink struct {
	cfg           Config
	opening       chan struct{} // held while opening a directory, which may wait for another process to release it
	copyingInputs chan struct{} // held while fetching input files
	downloads     downloads
	monitor       *monitor.Monitor
	costs         pendingCosts

	mu           sync.Mutex // guards the fields below
	runs         map[transport.RunID]*directory
	settled      map[transport.RunID]bool  // finished runs that are complete here; only in a group
	inputsCopied map[transport.RunID]bool  // runs whose input files have been copied
	warned       map[warning]time.Time     // when each was last logged
	faulty       map[transport.RunID]error // why a run's blocks currently cannot be stored
}

// New returns a sink. It opens directories on demand.
func New(cfg Config) (*Sink, error) {
	if cfg.Path == nil || cfg.Log == nil {
		return nil, errors.New("no directory for runs, or no log")
	}
	if cfg.Inputs != nil && cfg.Open != nil {
		return nil, errors.New("copies of inputs are kept in directories alone")
	}
	if cfg.Linger > 0 && cfg.Busy == nil {
		return nil, errors.New("compaction requires a function that reports whether runs are sampling")
	}
	s := &Sink{
		cfg: cfg, opening: make(chan struct{}, 1), copyingInputs: make(chan struct{}, 1), runs: map[transport.RunID]*directory{},
		settled: map[transport.RunID]bool{}, inputsCopied: map[transport.RunID]bool{},
		warned: map[warning]time.Time{}, faulty: map[transport.RunID]error{},
	}
	s.monitor = monitor.New(monitor.Config{Path: cfg.Path, Draws: cfg.Draws, Local: cfg.Open != nil, Grouped: cfg.Group != nil, Log: cfg.Log})
	s.downloads.life, s.downloads.end = context.WithCancel(context.Background())
	return s, nil
}

func (s *Sink) fault(run transport.RunID, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil || transport.KindOf(err) == transport.NotFound {
		delete(s.faulty, run)
	} else {
		s.faulty[run] = err
	}
}

// Fault returns the reason a run's blocks cannot be stored, such as a full disk, or nil.
func (s *Sink) Fault(run transport.RunID) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.faulty[run]
}

// warnInterval is how long a repeated warning about a run is suppressed. Failed work is retried every second for as
// long as another coordinator is away.
const warnInterval = time.Minute

// warning identifies a logged warning about a run.
type warning struct {
	text string
	run  transport.RunID
}

func (s *Sink) warn(text string, run transport.RunID, reason error) {
	s.mu.Lock()
	key := warning{text, run}
	due := time.Since(s.warned[key]) >= warnInterval
	if due {
		s.warned[key] = time.Now()
	}
	s.mu.Unlock()
	if due {
		s.cfg.Log.Warn(text, "run", string(run), "reason", reason.Error())
	}
}

// Batch limits and intervals.
const (
	batchBlocks   = 512      // per batch
	batchBytes    = 32 << 20 // content size at which a batch is written
	maxHeldBlocks = 512      // waiting for a predecessor; half of the transport's limit on unacknowledged messages
	maxDeliveries = 8        // per block; older deliveries are acknowledged when they are redelivered
	maxBatchDelay = 250 * time.Millisecond
	lingerBytes   = 4 << 20 // content size at which a batch stops lingering
	minLingerPoll = time.Millisecond
	maxLingerPoll = 16 * time.Millisecond
	commitRetry   = 50 * time.Millisecond // before waiting blocks are proposed again
	faultRetry    = time.Second           // before a retry after a disk or coordinator error
	flushInterval = time.Second           // between writes of an active run's ledger file
)

// Serve stores blocks until ctx or the transport ends. Only one sink may serve a transport at a time, because only one
// process can have a directory open. The owner closes the sink once it is no longer in use.
func (s *Sink) Serve(ctx context.Context, t transport.Transport, l Ledger) (err error) {
	sub, err := t.Subscribe(ctx, transport.Filter{Channel: transport.Draws})
	if err != nil {
		return err
	}
	s.monitor.MarkStale()
	reading, stop := context.WithCancel(ctx)
	b := &batcher{sink: s, transport: t, ledger: l, held: map[key]*entry{}, faults: map[transport.RunID]time.Time{}, replicator: newReplicator(reading, s)}
	messages := make(chan transport.Received)
	var reader sync.WaitGroup
	var broken error
	reader.Go(func() {
		defer close(messages)
		for {
			r, err := sub.Next(reading)
			if err != nil {
				if reading.Err() == nil {
					broken = err
				}
				return
			}
			select {
			case messages <- r:
			case <-reading.Done():
				return
			}
		}
	})
	defer func() {
		stop()
		closed := sub.Close()
		reader.Wait()
		b.replicator.wait()
		err = errors.Join(broken, closed)
	}()
	b.run(ctx, messages)
	return nil
}

// State returns the checkpoint from which a pack resumes after a committed block: its encoded Content, without columns.
// An error of kind Corrupt means that it is lost here and on the other coordinators.
func (s *Sink) State(ctx context.Context, l View, run transport.RunID, pack transport.PackID, digest transport.Digest) ([]byte, error) {
	d, err := s.open(ctx, l, run)
	if err != nil {
		return nil, err
	}
	if s.cfg.Group != nil && !d.blocks.Has(uint32(pack), digest) {
		if err := s.fetchHead(ctx, l, run, pack, d); err != nil {
			return nil, err
		}
	}
	state, err := d.blocks.State(uint32(pack), digest)
	if err == nil && len(state) == 0 {
		return nil, transport.Errorf(transport.Corrupt, "sink", "an earlier state of pack %d was dropped when run %s ended", pack, run)
	}
	if err == nil {
		return state, nil
	}
	s.cfg.Log.Warn("failed to read a pack's checkpoint", "run", string(run), "pack", pack, "reason", err.Error())
	d.blocks.Lose(uint32(pack), digest)
	if s.cfg.Group != nil && s.fetchHead(ctx, l, run, pack, d) == nil {
		state, err = d.blocks.State(uint32(pack), digest)
	}
	if err != nil {
		err = transport.Errorf(transport.Corrupt, "sink", "%w", err)
	}
	return state, err
}

// Note writes a run's ledger file for readers. Once the run has ended, it also records the outcome and closes the
// directory.
func (s *Sink) Note(ctx context.Context, l View, run transport.RunID) error {
	for {
		d, err := s.open(ctx, l, run)
		if err != nil {
			return err
		}
		s.recordCosts(ctx, run)
		over, err := d.flushLedger(ctx, l, run, s.cfg.Group != nil)
		if over {
			s.drop(run, d)
		}
		if !errors.Is(err, errClosed) {
			return err
		}
	}
}

// NoteEnded records the outcomes that a standalone coordinator had decided but not yet written when it crashed. A member
// of a group does so in its syncLoop.
func (s *Sink) NoteEnded(ctx context.Context, l View) error {
	if s.cfg.Open != nil || s.cfg.Group != nil {
		return nil
	}
	var errs []error
	for _, run := range l.Runs() {
		if _, ending, err := l.Ledger(run); err != nil || ending.State == "" || ctx.Err() != nil {
			continue
		}
		if stored, err := store.ReadRun(s.cfg.Path(run)); err == nil && stored.State == store.Running {
			errs = append(errs, s.Note(ctx, l, run))
		}
	}
	return errors.Join(errs...)
}

// drop forgets the closed directory of a finished run, so that it is reopened on demand.
func (s *Sink) drop(run transport.RunID, d *directory) {
	s.monitor.Ended(run)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.runs[run] == d {
		delete(s.runs, run)
		s.settled[run] = s.cfg.Group != nil
	}
}

// Close closes all run directories and cancels downloads and checks. Directories are reopened on demand, and other processes may
// write to them in between.
func (s *Sink) Close() error {
	s.downloads.end()
	s.downloads.work.Wait()
	errs := []error{s.monitor.Close()}
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, d := range s.runs {
		errs = append(errs, d.blocks.Close())
		delete(s.runs, id)
	}
	return errors.Join(errs...)
}

// open returns a run's directory, opening or creating it if necessary.
func (s *Sink) open(ctx context.Context, l View, run transport.RunID) (*directory, error) {
	if d := s.known(run); d != nil {
		return d, nil
	}
	select {
	case s.opening <- struct{}{}:
		defer func() { <-s.opening }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if d := s.known(run); d != nil {
		return d, nil
	}
	m, err := l.Manifest(ctx, run)
	if err != nil {
		return nil, err
	}
	if s.cfg.Group == nil {
		if err := s.checkDirectoryExists(l, run); err != nil {
			return nil, err
		}
	}
	d, err := openDirectory(s.cfg, run, m)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runs[run] = d
	return d, nil
}

// checkDirectoryExists returns an error if a standalone coordinator has lost a run's directory: a new one would lack
// the committed blocks.
func (s *Sink) checkDirectoryExists(l View, run transport.RunID) error {
	if s.cfg.Open != nil {
		return nil
	}
	path := s.cfg.Path(run)
	if store.Exists(path) {
		return nil
	}
	ledger, _, err := l.Ledger(run)
	if err != nil {
		return err
	}
	for p, h := range ledger.Heads {
		if h.Blocks > 0 {
			return transport.Errorf(transport.Internal, "sink", "the ledger has %d blocks of pack %d of run %s, and %s is not there: "+
				"restore it from a copy", h.Blocks, p, run, path)
		}
	}
	return nil
}

// known returns a run's directory if it is open, or nil.
func (s *Sink) known(run transport.RunID) *directory {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.runs[run]
}
