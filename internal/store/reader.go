package store

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// Limits on the segments mapped at once. A long run has more than a process may map, and touched pages count towards
// its memory.
const (
	maxMapped      = 64
	maxMappedBytes = 256 << 20

	// Mapping a segment again costs little next to reading a draw of wideRow bytes, so runs with such draws keep less.
	wideRow         = 64 << 10
	wideMappedBytes = 32 << 20
)

// Reader reads a snapshot of a run directory, taken when it was opened. It is safe for concurrent use.
type Reader struct {
	dir     string
	run     *Run
	schema  *arrow.Schema
	cols    []column
	leaves  func() leaves // built when the first table is opened, since there may be very many
	numbers []int         // segment numbers of a run without a ledger
	ledger  *Ledger       // as of opening; nil if the run has none
	indexes *Indexes      // index cache, or nil
	damage  *Damage       // what OpenWhole omitted, or nil
	draws   int64         // with a ledger: the limit on sampling draws per chain
	at      atomic.Pointer[layout]

	mu     sync.Mutex // guards what follows
	open   []*mapped  // the least recently used first
	mapped int        // their total size in bytes
	tables tables

	starts map[extentColumn]int64 // cache of startOf
	row    []byte                 // readRow reuses it
}

// Open opens a run directory. A directory without segments is a run with no draws.
func Open(dir string) (*Reader, error) { return open(dir, nil) }

func open(dir string, known *Indexes) (*Reader, error) {
	run, err := ReadRun(dir)
	if err != nil {
		return nil, err
	}
	ledger, err := readLedger(dir, run)
	if err == nil && ledger == nil {
		err = unledgered(dir)
	}
	if err != nil {
		return nil, err
	}
	r, err := openAt(dir, run, ledger, known)
	if err == nil && ledger != nil && run.State == Running { // still running, or killed
		if run.Counts, err = r.Counts(); err != nil {
			return nil, errors.Join(err, r.Close())
		}
	}
	return r, err
}

// unledgered returns an error if the directory has lost its ledger.
func unledgered(dir string) error {
	files, err := numbers(dir, indexName)
	if _, gathered := os.Stat(filepath.Join(dir, catalogFile)); err != nil || len(files) == 0 && gathered != nil {
		return err
	}
	return fmt.Errorf("%s is missing", filepath.Join(dir, ledgerFile))
}

// newReader returns a reader with no layout yet.
func newReader(dir string, run *Run) (*Reader, error) {
	r := &Reader{dir: dir, run: run, cols: run.Schema.columns(), leaves: sync.OnceValue(run.Schema.leaves)}
	var err error
	r.schema, err = run.Schema.arrowSchema()
	return r, err
}

// openAt opens the draws that ledger names or, if it is nil, all draws in the segments.
func openAt(dir string, run *Run, ledger *Ledger, known *Indexes) (*Reader, error) {
	r, err := newReader(dir, run)
	if err != nil {
		return nil, err
	}
	r.ledger, r.indexes = ledger, known
	if ledger != nil {
		r.draws = int64(min(ledger.Draws, math.MaxInt64))
		l, err := r.locate()
		if err != nil {
			return nil, err
		}
		r.at.Store(l)
		return r, nil
	}
	if r.numbers, err = segments(dir); err != nil {
		return nil, err
	}
	l := newLayout(run.Settings.Chains)
	r.at.Store(l)
	for _, n := range r.numbers {
		if err := r.index(l, n); err != nil {
			return nil, errors.Join(err, r.Close())
		}
	}
	if run.Segments > len(r.numbers) {
		return nil, errors.Join(fmt.Errorf("%s has %d of the run's %d segments: the others are missing", dir, len(r.numbers), run.Segments), r.Close())
	}
	l.order()
	return r, nil
}

// index adds the draws of a segment to the layout.
func (r *Reader) index(l *layout, segment int) error {
	m, err := r.segment(segment)
	if err != nil {
		return err
	}
	for i := range m.recs {
		if err := r.indexBatch(l, m, segment, i); err != nil {
			return err
		}
	}
	return nil
}

// indexBatch cuts a batch into runs of consecutive draws of a chain.
func (r *Reader) indexBatch(l *layout, m *mapped, segment, batch int) error {
	rec := m.recs[batch]
	n := rec.Rows
	chains, err1 := m.values(batch, colChain, &column{dtype: scalar.I32, width: 1})
	draws, err2 := m.values(batch, colDraw, &column{dtype: scalar.I64, width: 1})
	phase := rec.Columns[colPhase].Values
	if err := errors.Join(err1, err2); err != nil || n == 0 || len(phase) < n {
		return errors.Join(fmt.Errorf("%s is damaged: batch %d has no draws", m.path, batch), err)
	}
	for from, to := 0, 1; from < n; from, to = to, to+1 {
		for to < n && chains.bits(to) == chains.bits(from) && phase[to] == phase[from] && draws.bits(to) == draws.bits(to-1)+1 {
			to++
		}
		chain := int(int32(chains.bits(from)))
		b := extent{segment: segment, row: m.starts[batch] + from, chain: chain, chains: 1, first: int64(draws.bits(from)), n: to - from}
		if chain < 0 || chain >= len(l.extents[0]) || phase[from] >= phases || b.first < 0 || b.first > math.MaxInt64-int64(n) {
			return fmt.Errorf("%s is damaged: row %d of batch %d is draw %d of chain %d, of %d", m.path, from, batch, b.first, chain, len(l.extents[0]))
		}
		if err := r.add(l, Phase(phase[from]), b); err != nil {
			return err
		}
	}
	return nil
}

// add appends an extent to its chain's.
func (r *Reader) add(l *layout, phase Phase, b extent) error {
	extents := l.extents[phase][b.chain]
	have := end(extents)
	if b.first > have {
		return fmt.Errorf("%s: %s draws %d to %d of chain %d are missing before %s",
			r.dir, phase, have, b.first-1, b.chain, segmentName(b.segment))
	}
	if known := have - b.first; known > 0 { // never written; harmless if it were
		b.row, b.first, b.n = b.row+int(known), have, b.n-int(known)
	}
	if b.n > 0 {
		l.extents[phase][b.chain] = append(extents, b)
	}
	return nil
}

// segment returns an open segment. The caller holds mu or has exclusive access.
func (r *Reader) segment(n int) (*mapped, error) {
	if i := slices.IndexFunc(r.open, func(m *mapped) bool { return m.number == n }); i >= 0 {
		m := r.open[i]
		r.open = append(slices.Delete(r.open, i, i+1), m)
		return m, nil
	}
	m, err := openSegment(filepath.Join(r.dir, segmentName(n)), r.schema, r.damage != nil)
	if m == nil {
		return nil, err
	}
	m.number = n
	r.open, r.mapped = append(r.open, m), r.mapped+len(m.data)
	limit := maxMappedBytes
	if r.hasWideRows() {
		limit = wideMappedBytes
	}
	for len(r.open) > 1 && (len(r.open) > maxMapped || r.mapped > limit) {
		r.mapped -= len(r.open[0].data)
		r.open[0].release()
		r.open = slices.Delete(r.open, 0, 1)
	}
	return m, nil
}

func (r *Reader) hasWideRows() bool { return r.run.Schema.RowBytes() >= wideRow }

// view returns the values of a column in a block's rows. The caller holds mu for as long as it uses them.
func (r *Reader) view(b *extent, col int) (view, error) {
	m, err := r.segment(b.segment)
	if err != nil {
		return view{}, err
	}
	return m.part(b.row, max(b.at(b.chain+b.chains-1), 0)+b.n, firstColumn+col, &r.cols[col])
}

// Dir returns the run directory.
func (r *Reader) Dir() string { return r.dir }

// Run returns the run's description. For a live or killed run, the times are the last ones recorded.
func (r *Reader) Run() *Run { return r.run }

// Live reports whether a process is writing the directory now.
func (r *Reader) Live() bool { return inUse(r.dir) != "" }

// Lengths returns the number of draws that each chain has in a phase.
func (r *Reader) Lengths(phase Phase) []int {
	l := r.at.Load()
	out := make([]int, len(l.extents[phase]))
	for c, extents := range l.extents[phase] {
		out[c] = int(end(extents))
	}
	return out
}

// Len returns the length of the chains' common prefix in a phase, on which all results are based.
func (r *Reader) Len(phase Phase) int { return slices.Min(r.Lengths(phase)) }

// Notice returns a note that only the common prefix is used if the chains differ in length in a phase, else "".
func (r *Reader) Notice(phase Phase) string {
	lengths := r.Lengths(phase)
	lo, hi := slices.Min(lengths), slices.Max(lengths)
	if lo == hi {
		return ""
	}
	return fmt.Sprintf("the chains have %d to %d %s draws: what comes after draw %d of each is left out", lo, hi, phase, lo)
}

// Close releases the segments and tables. The Reader's Arrays must not be used afterwards.
func (r *Reader) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.open {
		m.release()
	}
	r.open, r.mapped = nil, 0
	return r.tables.close()
}
