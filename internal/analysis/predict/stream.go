package predict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Prediction of a large table in blocks of rows. The draws of a block are summarised and dropped, so memory does not grow
// with the table.

// blockDraws bounds the draws of a site in a block: 64 MiB.
const blockDraws = 8 << 20

// maxStoredDraws bounds the draws of a site under Options.PreferStored: 8 GiB.
const maxStoredDraws = 1 << 30

// stream predicts new data, or the model's own rows.
type stream struct {
	*verified
	options Options
	data    *datafile.Table // nil for the model's own rows
	rows    int

	layout  layout   // of the first block with predictions
	header  []Column // the same block's columns
	skipped int      // incomplete rows
	missing []string // the columns in which they have no value
}

// newStream returns nil if the rows are to be predicted at once: they are few, or depend on each other.
func newStream(run *fitted.Run, m modeldata.Model, o Options) (s *stream, err error) {
	if !o.MayStream {
		return nil, nil
	}
	s = &stream{options: o}
	s.open(m)
	required := o.Data == nil && m.Rows != nil && s.rows > run.Capacity(m)
	draws := int64(s.rows) * int64(run.Info.Settings.Chains*run.Draws.Len(store.Sampling))
	stored := s.rows <= shards.Size || o.PreferStored && draws <= maxStoredDraws
	if stored && !required {
		return nil, nil
	}
	if s.verified, err = verify(run.Draws, m, false); err == nil {
		err = run.Draws.Damage()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", run.Name, err)
	}
	obstacle := loo.IndependentRows(m, run.Info)
	if slices.ContainsFunc(s.bundle.Manifest.Sites, func(s model.SiteInfo) bool { return modeldata.KindOf(s.Kind) == store.Discrete }) {
		obstacle = errors.New("the model has a discrete latent variable")
	} else if m.Language == model.Stan {
		obstacle = errors.New("the transformed data and generated quantities of a Stan program may use all rows")
	} else if obstacle == nil {
		obstacle = loo.IndependentSites(m)
	}
	switch {
	case obstacle == nil:
		return s, nil
	case required:
		return nil, fitted.Invalidf(tooManyRows+". They can't be predicted in blocks: %w", run.Name, obstacle)
	}
	run.Notef("All %d rows are predicted at once, not in blocks: %s.", s.rows, obstacle)
	return nil, nil
}

// open counts the rows. There are none if the data are not a table; reading them whole then reports any error.
func (s *stream) open(m modeldata.Model) {
	if data := s.options.Data; data == nil {
		if table, err := m.Shards(); err == nil {
			s.rows = shards.Rows(table)
		}
	} else if data.Open != nil {
		if table, err := data.Open(); err == nil {
			s.data = table
			for _, n := range table.Rows() {
				s.rows += n
			}
		}
	}
}

// block is a range of rows.
type block struct {
	rows    int
	columns datafile.Columns
	own     modeldata.Model // with these rows, unless they are new data
}

// eachBlock calls visit with the blocks in order.
func (s *stream) eachBlock(ctx context.Context, visit func(block) error) error {
	size := blockDraws / (s.draws.Run().Settings.Chains * s.draws.Len(store.Sampling))
	size = min(max(size, 1), shards.Size)
	if s.data == nil {
		return s.eachOwnBlock(ctx, size, visit)
	}
	for i, rows := range s.data.Rows() {
		part, err := s.data.Part(i, nil)
		if err := cmp.Or(err, part.Damage()); err != nil {
			return fitted.Invalid(err)
		}
		for from := 0; from < rows; from += size {
			to := min(from+size, rows)
			if err := visit(block{rows: to - from, columns: part.Slice(from, to)}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *stream) eachOwnBlock(ctx context.Context, size int, visit func(block) error) error {
	_, err := s.model.Gather(ctx, nil, func(x *shards.Shard) error {
		for from := 0; from < x.Rows; from += size {
			rows := min(size, x.Rows-from)
			columns := modeldata.Resized(x.Columns, rows)
			for i, c := range x.Columns {
				width := len(c.Bytes) / x.Rows
				columns[i].Bytes = c.Bytes[from*width:][:rows*width]
			}
			own := s.model.Subset(columns)
			if err := visit(block{rows: rows, columns: own.AllColumns(), own: own}); err != nil {
				return err
			}
		}
		return nil
	})
	return err
}

// write predicts all blocks.
func (s *stream) write(ctx context.Context, p *Predictions, interval Interval, out tableWriter) error {
	blockContext, _ := chain.WithProgress(ctx) // each block would report all the work as done
	var waiting []*Table                       // leading blocks without a complete row, which can't give the header
	var incomplete error
	first := 0
	err := s.eachBlock(ctx, func(b block) error {
		one := *p
		t, err := s.predict(blockContext, &one, b, first, interval)
		c := one.complete
		if c.Of > 0 && c.Rows == nil {
			t, incomplete = &Table{Rows: b.rows}, err
			t.Columns, err = p.inputs.next(b.columns, b.rows)
		}
		if err != nil {
			return err
		}
		first += b.rows
		s.skipped += c.Of - len(c.Rows)
		s.missing = slices.Compact(slices.Sorted(slices.Values(append(s.missing, c.Missing...))))
		chain.AddProgress(ctx, float64(b.rows)/float64(s.rows))
		for waiting = append(waiting, t); len(waiting) > 0 && s.header != nil; waiting = waiting[1:] {
			if err := out.add(waiting[0].alignedWith(s.header)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil || s.header == nil {
		return cmp.Or(err, incomplete)
	}
	if s.skipped > 0 {
		p.noteIncomplete(s.skipped, s.rows, s.missing)
	}
	return nil
}

// predict returns the table of the block that begins at row first. It sets the fields of p for that block.
func (s *stream) predict(ctx context.Context, p *Predictions, b block, first int, interval Interval) (*Table, error) {
	o, v := s.options, *s.verified
	if s.header != nil { // the first block has given the notes on the model
		p.notef, v.model.Notice = func(string, ...any) {}, nil
	}
	p.Predicted, p.columns = b.own, func() (datafile.Columns, error) { return b.columns, nil }
	if s.data != nil {
		o.Data = &NewData{Name: o.Data.Name, Read: p.columns}
	}
	rows, err := p.rows(o)
	if err != nil {
		return nil, err
	}
	draw, err := v.predictor(cmp.Or(rows, &NewRows{Model: b.own}))
	if err != nil {
		return nil, err
	}
	if s.header == nil {
		if s.layout, err = p.layout(new(draw.describe(s.model))); err != nil {
			return nil, err
		}
	}
	draw.keepOnly(s.layout.sites)
	draw.seed ^= uint64(first) << 24 // or all blocks would have the same Monte Carlo errors
	if p.Draws, err = draw.inMemory(ctx, s.model); err != nil {
		return nil, err
	}
	t, err := p.table(ctx, s.layout, interval)
	if err == nil && s.header == nil {
		s.header = t.Columns
	}
	return t, err
}

// alignedWith returns the table with the columns of header, in that order. Those that it lacks are empty.
func (t *Table) alignedWith(header []Column) *Table {
	out, rest := &Table{Rows: t.Rows}, slices.Clone(t.Columns)
	for _, want := range header {
		c := Column{Name: want.Name, Cells: make([]string, t.Rows)}
		if i := slices.IndexFunc(rest, func(c Column) bool { return c.Name == want.Name }); i >= 0 {
			c = rest[i]
			rest = slices.Delete(rest, i, i+1)
		}
		out.Columns = append(out.Columns, c)
	}
	return out
}
