package store

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// DefaultBufferBytes is the default Options.BufferBytes. A segment this large takes far longer to sample than to sync.
const DefaultBufferBytes = 16 << 20

// Options configures a Writer. The zero value gives the defaults.
type Options struct {
	FS          FS  // nil: the operating system's
	BufferBytes int // buffered over all chains before a segment is written; 0 means DefaultBufferBytes
}

// Copy is the content of one of Run.Files.
type Copy struct {
	Name  string // DataFile, ProgramFile, InitFile, InverseMassMatrixFile, LikelihoodFile, ExpansionFile or TransportFile
	Write func(io.Writer) error
}

// Row is one draw.
type Row struct {
	Chain  int
	Phase  Phase
	Draw   int64    // from 0 in each chain and phase, kept draws only
	Stats  Stats    // stored if the schema has sample statistics
	Values [][]byte // one per site in schema order: row-major, little-endian, one byte per Bool; not retained
}

// Writer stores a run. It is safe for concurrent use, but each chain's draws must be appended in order. After a failed
// write the rows stay buffered, and a later Flush retries.
type Writer struct {
	dir  string
	fsys FS
	opts Options
	lock *lock

	// These derive from the parts of run that Update can't change, and are read without mu.
	runID     string
	numChains int
	schema    *arrow.Schema
	cols      []column

	mu      sync.Mutex // guards what follows
	run     Run
	chains  []buffer
	row     [][]byte // Append's scratch row; it owns the memory of the statistics columns
	held    int      // rows in the buffers
	segment int      // number of the next segment
}

// Create makes dir the directory of a new run and returns its Writer. dir must not exist, be empty, or, with overwrite,
// be a run directory without other files. run needs no ID, Format or State.
func Create(dir string, run Run, copies []Copy, overwrite bool, opts Options) (*Writer, error) {
	run.Format, run.State = FormatVersion, Running
	if run.ID == "" {
		var id [runIDBytes]byte
		if _, err := rand.Read(id[:]); err != nil {
			return nil, fmt.Errorf("run ID: %w", err)
		}
		run.ID = hex.EncodeToString(id[:])
	}
	w, err := newWriter(dir, run, opts)
	if err != nil {
		return nil, err
	}
	if w.lock, err = prepare(w.fsys, dir, overwrite); err != nil {
		return nil, err
	}
	w.fsys = w.lock
	if err := w.begin(copies); err != nil {
		return nil, errors.Join(err, w.lock.release())
	}
	return w, nil
}

// begin writes what a run starts with; run.json last, so that a directory with it is complete.
func (w *Writer) begin(copies []Copy) error {
	for _, c := range copies {
		if !inputName(c.Name) {
			return fmt.Errorf("%q is not a valid name for a stored input: use one of %v", c.Name, inputNames)
		}
		if err := atomicFile(w.fsys, filepath.Join(w.dir, c.Name), c.Write); err != nil {
			return err
		}
	}
	if err := w.saveRun(); err != nil {
		return err
	}
	parent := filepath.Dir(filepath.Clean(w.dir))
	if err := w.fsys.SyncDir(parent); err != nil && !errors.Is(err, fs.ErrPermission) { // a parent may be unreadable
		return diskError(filepath.Join(w.dir, runFile), err)
	}
	return nil
}

func newWriter(dir string, run Run, opts Options) (*Writer, error) {
	if err := run.Validate(); err != nil {
		return nil, err
	}
	if opts.FS == nil {
		opts.FS = OS{}
	}
	if opts.BufferBytes <= 0 {
		opts.BufferBytes = DefaultBufferBytes
	}
	run.Schema.Sites = slices.Clone(run.Schema.Sites)
	for i := range run.Schema.Sites { // JSON has [] for a scalar, not null
		run.Schema.Sites[i].Shape = append([]int{}, run.Schema.Sites[i].Shape...)
	}
	run.Files = append([]Input{}, run.Files...)
	schema, err := run.Schema.arrowSchema()
	if err != nil {
		return nil, err
	}
	w := &Writer{
		dir: dir, fsys: opts.FS, opts: opts, run: run,
		runID: run.ID, numChains: run.Settings.Chains, schema: schema, cols: run.Schema.columns(),
	}
	w.chains = make([]buffer, run.Settings.Chains)
	w.row = make([][]byte, len(w.cols))
	for i, st := range run.Schema.StatSites() {
		w.row[i] = make([]byte, st.DType.Size())
	}
	return w, nil
}

// Dir returns the run directory.
func (w *Writer) Dir() string { return w.dir }

// Run returns a copy of the run's description.
func (w *Writer) Run() Run {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.run
}

// Update changes the run's description and writes run.json. The schema, the ID and the number of chains stay.
func (w *Writer) Update(change func(*Run)) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	was := w.run
	change(&w.run)
	w.run.Format, w.run.ID, w.run.Schema, w.run.Settings.Chains = was.Format, was.ID, was.Schema, was.Settings.Chains
	if err := w.run.Validate(); err != nil {
		w.run = was
		return err
	}
	return w.saveRun()
}

func (w *Writer) saveRun() error {
	w.run.Segments = w.segment
	b, err := w.run.encode()
	if err != nil {
		return err
	}
	return atomicFile(w.fsys, filepath.Join(w.dir, runFile), func(out io.Writer) error {
		_, err := out.Write(b)
		return err
	})
}

// Append stores one draw in memory and, when a chain's buffer is full, in a segment. It allocates nothing in between, unless
// one chain is far ahead of the others: then its buffer grows.
func (w *Writer) Append(r *Row) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.fill(r); err != nil {
		return err
	}
	b := &w.chains[r.Chain]
	next := b.next[r.Phase]
	switch {
	case r.Draw != next:
		return fmt.Errorf("chain %d: %s draw %d was appended after %d draws", r.Chain, r.Phase, r.Draw, next)
	case r.Phase == Warmup && b.next[Sampling] > 0:
		return fmt.Errorf("chain %d: warmup draw %d was appended after sampling draws", r.Chain, r.Draw)
	}
	switch {
	case b.cols == nil || b.n < b.capacity:
	case 2*w.held*w.run.Schema.RowBytes() < w.opts.BufferBytes: // the other chains hold little
		b.grow(w.cols)
	default:
		if err := w.writeHeld(); err != nil {
			return err
		}
	}
	if b.cols == nil {
		b.reserve(w.cols, w.rowsFor(b))
	}
	b.push(w.cols, r.Phase, w.row)
	w.held++
	return nil
}

// rowsFor returns the capacity of a chain's buffer: its share, but no more than the run is going to append.
func (w *Writer) rowsFor(b *buffer) int {
	s := &w.run.Settings
	expected := int64(s.Draws) - b.next[Sampling]
	if s.SaveWarmup {
		expected += int64(s.Warmup) - b.next[Warmup]
	}
	if expected <= 0 {
		expected = math.MaxInt64
	}
	share := w.opts.BufferBytes / (len(w.chains) * w.run.Schema.RowBytes())
	return int(min(int64(max(1, share)), expected))
}

// fill points w.row at the columns of r and checks their lengths.
func (w *Writer) fill(r *Row) error {
	if r.Chain < 0 || r.Chain >= len(w.chains) {
		return fmt.Errorf("chain %d of a run of %d chains", r.Chain, len(w.chains))
	}
	if r.Phase != Sampling && r.Phase != Warmup {
		return fmt.Errorf("unknown phase %d", r.Phase)
	}
	if len(r.Values) != len(w.run.Schema.Sites) {
		return fmt.Errorf("%d values for %d sites", len(r.Values), len(w.run.Schema.Sites))
	}
	sites := w.row[len(w.row)-len(r.Values):]
	for i, v := range r.Values {
		if c := &w.cols[len(w.cols)-len(r.Values)+i]; len(v) != c.bytes {
			return fmt.Errorf("site %s: %d bytes for %d %s elements", c.name, len(v), c.width, c.dtype)
		}
		sites[i] = v
	}
	if !w.run.Schema.SampleStats {
		return nil
	}
	s := &r.Stats
	put := func(i int, x float64) { binary.LittleEndian.PutUint64(w.row[i], math.Float64bits(x)) }
	put(scalar.LogDensity, s.LogDensity)
	put(scalar.Energy, s.Energy)
	w.row[scalar.Diverging][0] = 0
	if s.Diverging {
		w.row[scalar.Diverging][0] = 1
	}
	put(scalar.AcceptanceRate, s.AcceptanceRate)
	put(scalar.StepSize, s.StepSize)
	binary.LittleEndian.PutUint32(w.row[scalar.TreeDepth], uint32(s.TreeDepth))
	binary.LittleEndian.PutUint32(w.row[scalar.Steps], uint32(s.Steps))
	return nil
}
