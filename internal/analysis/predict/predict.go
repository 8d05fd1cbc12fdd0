package predict

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Options say what Draw predicts. The zero value asks for posterior predictive draws of the run's own rows.
type Options struct {
	Prior      bool     // draw all sites from the prior instead
	MostLikely bool     // give marginalised discrete sites their most probable values instead of drawing them
	Generated  bool     // draw only the generated quantities; needs Dir, and no other option
	Data       *NewData // rows to predict instead of the run's own
	NewGroups  bool     // Data may have groups that the run did not see
	Dir        string   // where to store the draws; "" for a subdirectory of the run
	InMemory   bool     // do not store them; not with Prior or MostLikely
	Variant    *Variant // nil for observations of the model as it is
	// Keep names columns of the fitted table for the Table of the run's own rows. KeepFrom is that table; nil if it is not known.
	Keep     []string
	KeepFrom *NewData
	// MayStream says that only WriteTable will be called, so that a large table can be predicted in blocks.
	MayStream bool
	// PreferStored limits that to tables whose draws are too many to store.
	PreferStored bool
}

// NewData is a table of rows to predict.
type NewData struct {
	Name string // of its file
	Read func() (datafile.Columns, error)
	Data model.Data                      // the rows, if Read is nil
	Open func() (*datafile.Table, error) // is Read in parts; may be nil

	IsSpool bool // a run's copy of a stream, which may have only the columns of its model
}

// Predictions are predictive draws with the rows that they are for. The caller closes Draws.
type Predictions struct {
	Draws     results.Draws   // nil if WriteTable makes them in blocks
	Role      string          // store.PosteriorPredictive, store.PriorPredictive or store.Predictions
	Fitted    modeldata.Model // the model with the run's data
	Predicted modeldata.Model // the model with the predicted rows
	Given     model.Data      // those rows with all their columns, if they came from NewData.Data

	columns  func() (datafile.Columns, error) // the rows as the user gave them
	inputs   *inputs
	units    map[string]string // of the fitted durations; nil without new data
	complete Complete
	stream   *stream // nil if there are Draws
	formats  KeyFormats
	notef    func(format string, args ...any)
}

const tooManyRows = "predict: %s has more rows than fit in memory: give the rows to predict with --data FILE"

// Draw makes predictive draws from a run.
func Draw(ctx context.Context, run *fitted.Run, o Options) (*Predictions, error) {
	o.MayStream = o.MayStream && !o.Prior && !o.MostLikely
	require := run.RequirePosterior
	if o.Prior {
		require = run.RequireSampled
	}
	if err := require(); err != nil {
		return nil, err
	}
	ctx, end := run.Busy(ctx, "drawing predictions")
	defer end()
	m, err := run.Traceable()
	if err != nil {
		return nil, err
	}
	m.Notice = func(line string) { run.Notef("%s", line) }
	p := &Predictions{Role: store.PosteriorPredictive, Fitted: m, Predicted: m, columns: columnsOf(run.Inputs), notef: run.Notef}
	p.inputs = &inputs{data: o.Data, spelled: spelledFactorsOf(m), notef: run.Notef}
	if p.inputs.keys, err = openKeys(run, m, o); err != nil {
		return nil, err
	}
	if o.Data != nil {
		if p.units, err = run.DurationUnits(m); err != nil {
			return nil, err
		}
		if p.formats, err = KeyFormatsOf(run, m); err != nil {
			return nil, err
		}
	}
	if p.stream, err = newStream(run, m, o); p.stream != nil || err != nil {
		return p, err
	}
	if o.Data == nil && m.Rows != nil {
		if err := p.loadRows(ctx, run); err != nil {
			return nil, err
		}
		m = p.Fitted
	}
	rows, err := p.rows(o)
	if err != nil {
		return nil, err
	}
	switch {
	case o.InMemory:
		p.Draws, err = Posterior(ctx, run.Draws, m, rows)
	case o.Generated:
		p.Draws, err = generated(ctx, run.Dir, o.Dir, m)
	case o.MostLikely:
		p.Draws, err = MostLikely(ctx, run.Dir, o.Dir, m)
	case rows != nil:
		p.Draws, err = Rows(ctx, run.Dir, o.Dir, m, *rows)
	default:
		p.Draws, err = Run(ctx, run.Dir, o.Dir, m, o.Prior)
	}
	if o.Prior {
		p.Role = store.PriorPredictive
	}
	return p, err
}

// loadRows reads the rows of a streamed run, to predict them at once.
func (p *Predictions) loadRows(ctx context.Context, run *fitted.Run) error {
	m, err := run.LoadRows(ctx, p.Fitted)
	if errors.Is(err, fitted.ErrTooManyRows) {
		return fitted.Invalidf(tooManyRows+", or write only a table with --to FILE", run.Name)
	} else if err != nil {
		return err
	}
	if m.Language == model.Stan {
		run.Notef("The run was streamed, so any generated quantities that are random or read rows are predicted only for --data FILE.")
	}
	p.Fitted, p.Predicted = m, m
	p.columns = func() (datafile.Columns, error) { return m.AllColumns(), nil }
	return nil
}

// rows returns the model with the new data and the variant, or nil if there are neither.
func (p *Predictions) rows(o Options) (rows *NewRows, err error) {
	if o.Data != nil {
		if rows, err = p.bind(o); err != nil {
			return nil, err
		}
	}
	if o.Variant != nil {
		rows, p.Role = cmp.Or(rows, &NewRows{Model: p.Predicted}), store.Predictions
		rows.Model.Model, rows.variant = rows.With(o.Variant.Handlers...), o.Variant
	}
	return rows, nil
}

// bind reads the new data and gives them to the model.
func (p *Predictions) bind(o Options) (*NewRows, error) {
	data, columns, err := o.Data.read()
	if err != nil {
		return nil, err
	}
	data, o.NewGroups = o.Variant.fill(data), o.NewGroups || o.Variant != nil && o.Variant.AnyGroups
	m := p.Fitted
	if m.Terms != nil { // a formula
		if data, p.complete, err = CompleteCases(m.Model, data); err != nil {
			return nil, fitted.Invalidf("--data %s: %w", o.Data.Name, err)
		}
	}
	p.Role, p.columns = store.Predictions, func() (datafile.Columns, error) { return columns, nil }
	p.Predicted = modeldata.Model{Program: m.Program, DataSource: filepath.Base(o.Data.Name)}
	if p.Predicted.Model, err = m.WithRows(InUnits(data, p.units), o.NewGroups); err != nil {
		return nil, fitted.Invalid(err)
	}
	if err := p.formats.Check(p.Predicted.Model, data); err != nil {
		return nil, fitted.Invalid(err)
	}
	if o.Data.Read == nil {
		columns, p.Given = withModelOrder(columns, p.Predicted.AllColumns()), data
	}
	if c := p.complete; c.Rows != nil && p.stream == nil {
		p.noteIncomplete(c.Of-len(c.Rows), c.Of, c.Missing)
	}
	for _, note := range p.Predicted.Notes {
		p.notef("%s", note)
	}
	return &NewRows{Model: p.Predicted, Draw: o.NewGroups, Complete: p.complete}, nil
}

func (p *Predictions) noteIncomplete(count, rows int, columns []string) {
	p.notef("No prediction for %d of %d rows, which have no value in %s.", count, rows, strings.Join(columns, " or "))
}

func columnsOf(in *fitted.Inputs) func() (datafile.Columns, error) {
	return func() (datafile.Columns, error) {
		t, err := in.Rows()
		if err != nil {
			return nil, err
		}
		return t.Columns, nil
	}
}

// Existing returns the Predictions of predictive draws that were made earlier. If data is not nil, it has their rows.
func Existing(draws *fitted.Run, data *NewData) (*Predictions, error) {
	parent, err := draws.Parent(store.PosteriorPredictive, store.PriorPredictive, store.Predictions)
	if err != nil {
		return nil, err
	}
	owner, err := draws.DataOwner()
	if err != nil {
		return nil, err
	}
	p := &Predictions{Draws: draws.Draws, Role: draws.Role(), columns: columnsOf(owner), notef: draws.Notef}
	if bound := p.columns; data != nil && data.Read == nil {
		p.columns = func() (datafile.Columns, error) {
			columns, err := bound()
			return withModelOrder(columnsOfData(data.Data), columns), err
		}
	} else if data != nil {
		p.columns = data.Read
	}
	if p.Fitted, err = cmp.Or(parent, draws.Inputs).Traceable(); err != nil {
		return nil, err
	}
	p.inputs = &inputs{data: data, spelled: spelledFactorsOf(p.Fitted), notef: draws.Notef}
	return p, nil
}

// Replicate returns posterior predictive draws of a run's own rows: those it has, or else new ones that last until the
// run is closed.
func Replicate(ctx context.Context, run *fitted.Run) (*fitted.Run, error) {
	if run.Has(store.PosteriorPredictive) {
		return run.Derived(store.PosteriorPredictive)
	}
	o := Options{InMemory: run.Dir == ""}
	if !o.InMemory { // a run on disk may be large
		dir, err := run.TempDir("drey-predict-")
		if err != nil {
			return nil, err
		}
		o.Dir = filepath.Join(dir, store.PosteriorPredictive)
	}
	p, err := Draw(ctx, run, o)
	if err != nil {
		return nil, err
	}
	return run.Adopt(p.Draws, p.Fitted, p.Role), nil
}

// Sites returns the names of the sites that were predicted.
func (p *Predictions) Sites() (names []string) {
	for _, s := range p.Draws.Run().Schema.Sites {
		if s.Kind == store.Auxiliary {
			continue
		}
		// The deterministic sites of a formula are its coefficients.
		if p.Fitted.Terms == nil || p.Role == store.PriorPredictive || s.Kind == store.Predictive {
			names = append(names, s.Name)
		}
	}
	return names
}
