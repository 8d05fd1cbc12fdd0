package fitted

// Loading the rows of a streamed run, for analyses that take all rows at once. The fit's --memory does not apply to them.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ErrTooManyRows matches the error of LoadRows for rows that exceed the free memory.
var ErrTooManyRows = errors.New("more rows than fit in memory")

const (
	// sampleRows gives a mean over the rows an error of 1/512 of their standard deviation.
	sampleRows = 1 << 18
	// maxCoveredLevels bounds the rows that a factor adds to such a sample at 0.4 %.
	maxCoveredLevels = 1000
)

// LoadRows returns m, the run's model, with all its rows in memory.
func (in *Inputs) LoadRows(ctx context.Context, m modeldata.Model) (modeldata.Model, error) {
	switch {
	case m.Rows == nil:
		return m, nil
	case in.loaded != nil:
		return m.Subset(in.loaded), nil
	case m.File.Whole:
		return m, Invalidf("%s streamed the rows of a program file, which can't load them: export the model with its rows, "+
			"or in Python give the model all its rows instead of data=", in.Name)
	case m.Rows.Len() > in.Capacity(m):
		return m, Invalidf("%s has %w", in.Name, ErrTooManyRows)
	}
	ctx, end := in.Busy(ctx, "reading the rows of "+in.Name)
	defer end()
	if err := m.SameData(in.Info); err != nil {
		return m, fmt.Errorf("%s: %w", in.Name, err)
	}
	rows := make([]int, m.Rows.Len())
	for i := range rows {
		rows[i] = i
	}
	all, err := m.Gather(ctx, rows, func(x *shards.Shard) error {
		chain.AddProgress(ctx, float64(x.Rows)/float64(len(rows)))
		return nil
	})
	if err == nil {
		in.loaded = all.Columns
	}
	return all, err
}

// InMemory is Model with all rows in memory.
func (in *Inputs) InMemory(ctx context.Context) (modeldata.Model, error) {
	m, err := in.Model()
	if err != nil {
		return m, err
	}
	return in.LoadRows(ctx, m)
}

// Capacity returns how many rows of a streamed model an analysis can hold. Without gradients, it is allowed half the
// memory per row of a run, so the rows of every run that could have been sampled in memory fit.
func (h *Host) Capacity(m modeldata.Model) int {
	values := int64(0)
	for _, c := range m.Columns {
		values += int64(tensor.NumElements(c.Shape))
	}
	if b, err := model.Compile(m.Model, model.Options{}); err == nil && b.LogDensity != nil {
		values = max(values, rowValues(b.LogDensity, m.Rows.Len()))
	}
	perRow := bytesPerValue / 2 * values / int64(m.Rows.Len())
	return int(cmp.Or(h.Memory, freemem.Bytes()) / perRow)
}

// LoadSample is LoadRows, but returns a simple random sample of rows that exceed the memory. It adds one row for each
// level of a factor or an indicator that the sample misses, because grids of levels are taken from the rows.
func (in *Inputs) LoadSample(ctx context.Context, m modeldata.Model) (modeldata.Model, error) {
	all, err := in.LoadRows(ctx, m)
	if !errors.Is(err, ErrTooManyRows) {
		return all, err
	}
	if obstacle := loo.IndependentRows(m, in.Info); obstacle != nil {
		return m, Invalidf("%w, and they can't be subsampled: %w", err, obstacle)
	}
	ctx, end := in.Busy(ctx, "sampling the rows of "+in.Name)
	defer end()
	rows := modeldata.RandomRows(m.Rows.Len(), min(sampleRows, max(shards.Size, in.Capacity(m))))
	levels := newLevelRows(m)
	sample, err := m.Gather(ctx, rows, func(x *shards.Shard) error {
		levels.add(x)
		chain.AddProgress(ctx, float64(x.Rows)/float64(m.Rows.Len()))
		return nil
	})
	if err != nil {
		return m, err
	}
	missed := levels.missedBy(sample.Columns)
	if missed == nil {
		return sample, nil
	}
	rows = slices.Compact(slices.Sorted(slices.Values(append(rows, missed...))))
	return m.Gather(ctx, rows, func(*shards.Shard) error { return nil })
}

// levelRows has the first row with each value, by the index of a factor or an indicator among a model's columns.
type levelRows map[int]*firstRows

type firstRows struct {
	byValue map[float64]int
	levels  int // a column with more values is no indicator
}

func newLevelRows(m modeldata.Model) levelRows {
	l := levelRows{}
	for k, c := range m.Columns {
		if len(c.Shape) == 1 && len(c.Groups) <= maxCoveredLevels {
			l[k] = &firstRows{byValue: map[float64]int{}, levels: max(2, len(c.Groups))}
		}
	}
	return l
}

func (l levelRows) add(x *shards.Shard) {
	for k, first := range l {
		for i, value := range x.Columns[k].Array().Float64s() {
			if _, ok := first.byValue[value]; !ok {
				first.byValue[value] = x.First + i
			}
		}
		if len(first.byValue) > first.levels {
			delete(l, k)
		}
	}
}

// missedBy returns a row for each value that a sample lacks, in any order. It consumes l.
func (l levelRows) missedBy(sample []model.Column) (rows []int) {
	for k, first := range l {
		for _, value := range sample[k].Array().Float64s() {
			delete(first.byValue, value)
		}
		for _, row := range first.byValue {
			rows = append(rows, row)
		}
	}
	return rows
}
