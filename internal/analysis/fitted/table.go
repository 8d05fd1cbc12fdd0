package fitted

import (
	"math"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// Table is the data of a run, with the values that its sites observe.
type Table struct {
	Info     *store.Run
	Columns  datafile.Columns
	Observed []loo.Observation
	Unknown  error // why the observations are not known; nil if they are
}

// Table returns the run's data.
func (in *Inputs) Table() (*Table, error) {
	if in.table == nil {
		t, err := in.readTable()
		if err != nil {
			return nil, err
		}
		in.table = t
	}
	return in.table, nil
}

func (in *Inputs) readTable() (t *Table, err error) {
	t = &Table{Info: in.Info}
	var source *loo.Source
	if in.Dir != "" && loo.Kept(in.Info) { // draws from the prior keep it too
		source, t.Unknown = loo.FromRun(in.Dir, in.Info)
	} else {
		source, t.Unknown = in.Likelihood()
	}
	if t.Unknown == nil {
		if t.Observed, err = source.Observed(); err != nil {
			return nil, err
		}
	}
	switch {
	case in.Dir != "" && Keeps(in.Info, store.DataFile):
		t.Columns, err = datafile.Read(filepath.Join(in.Dir, store.DataFile))
	case t.Unknown == nil:
		t.Columns = source.Data()
	case OutOfCore(in.Info) && in.Delegated(t.Unknown):
		return nil, t.Unknown
	case OutOfCore(in.Info): // a program file has only example rows
	case in.Dir == "" || Keeps(in.Info, store.ProgramFile):
		var m modeldata.Model
		if m, err = in.Model(); err != nil {
			return nil, err
		}
		t.Columns = m.AllColumns()
		if t.Observed, err = loo.ObservedFromDataCheck(m); len(t.Observed) > 0 {
			t.Unknown = nil
		}
	}
	return t, err
}

// Rows is Table without Observed, which predictions for new data lack.
func (in *Inputs) Rows() (t *Table, err error) {
	t = &Table{Info: in.Info}
	if in.Dir == "" {
		t.Columns = in.model.AllColumns()
		return t, nil
	}
	t.Columns, err = datafile.Read(filepath.Join(in.Dir, store.DataFile))
	return t, err
}

// IsDate reports whether a column has dates.
func (t *Table) IsDate(name string) bool {
	transform := TransformOf(t.Columns.Get(name))
	return transform != nil && transform.Date
}

// TransformOf returns the transform that the model applied to a column. It is nil if there is none, or col is nil.
func TransformOf(col *datafile.Column) *model.Transform {
	if col == nil {
		return nil
	}
	transform, err := model.ParseTransform(col.Done)
	if err != nil {
		return nil
	}
	return transform
}

// Response returns the column that a site observes, or nil, and the observed values in the units of the data.
func (t *Table) Response(site string) (*datafile.Column, []float64) {
	for _, o := range t.Observed {
		if o.Site.Name != site {
			continue
		}
		for i := range t.Columns {
			if col := &t.Columns[i]; IsObserved(col, []loo.Observation{o}) {
				return col, Original(col)
			}
		}
		return nil, o.Values
	}
	if col := t.Columns.Get(site); col != nil { // a site with imputed values is not among the observations
		return col, Original(col)
	}
	return nil, nil
}

// IsObserved reports whether a column is the response of one of the observed sites.
func IsObserved(col *datafile.Column, observed []loo.Observation) bool {
	values, err := col.Float64s()
	return err == nil && slices.ContainsFunc(observed, func(o loo.Observation) bool {
		return slices.EqualFunc(values, o.Values, func(x, y float64) bool {
			return x == y || math.IsNaN(x) || math.IsNaN(y) || o.Site.DType == store.F32 && float32(x) == float32(y)
		})
	})
}

// Original returns the numbers of a column in the units of the data, undoing the model's transform.
func Original(col *datafile.Column) []float64 {
	if col.Partial != nil {
		col = col.Partial
	}
	x, err := col.Float64s()
	if err != nil {
		return nil
	}
	if transform := TransformOf(col); transform != nil {
		x = slices.Clone(x)
		for i := range x {
			x[i] = transform.Back(i, x[i])
		}
	}
	return x
}

// Texts returns text(0), …, text(n-1).
func Texts(n int, text func(i int) string) []string {
	out := make([]string, n)
	for i := range out {
		out[i] = text(i)
	}
	return out
}

// Untransformed returns a transformed column as its file had it, without the rounding errors of Original. values is nil
// for dates, which are text.
func Untransformed(col *datafile.Column, transform *model.Transform) (values []float64, words []string) {
	words = Texts(col.Len(), func(i int) string { return transform.Original(i, col.F64[i]) })
	values = make([]float64, len(words))
	for i, word := range words {
		var err error
		if values[i], err = strconv.ParseFloat(word, 64); err != nil {
			return nil, words
		}
	}
	return values, words
}

// Values returns a model's column in the units of the data; for a factor, the indices of its levels.
func Values(c model.Column) []float64 {
	x := c.Array().Float64s()
	if c.Transform != nil {
		for i := range x {
			x[i] = c.Transform.Back(0, x[i])
		}
	}
	return x
}
