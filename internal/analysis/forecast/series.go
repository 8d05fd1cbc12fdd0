package forecast

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/gmrf"
)

// The time column of a table, and the series of panel data.

// TimeColumn returns the column that orders the rows in time. In order of preference that is the one of a latent
// series, one of dates, one that increases over all rows, one that increases within each group, or
// fitted.RowNumber.
func TimeColumn(t *fitted.Table) string {
	for _, col := range t.Columns {
		runsOver := func(s store.Site) bool { return slices.Contains(s.Dims, col.Name+gmrf.StepSuffix) }
		if t.Info != nil && slices.ContainsFunc(t.Info.Schema.Sites, runsOver) {
			return col.Name
		}
	}
	overall, withinGroups := "", ""
	for i := range t.Columns {
		col := &t.Columns[i]
		if len(col.Shape) != 1 || col.Groups != nil || col.Err != nil || fitted.IsObserved(col, t.Observed) {
			continue
		}
		if t.IsDate(col.Name) {
			return col.Name
		}
		x, err := col.Float64s()
		switch {
		case err != nil:
		case overall == "" && len(x) > 1 && slices.IsSorted(x) && x[0] < x[len(x)-1]:
			overall = col.Name
		case withinGroups == "" && increasesWithinGroups(t, x):
			withinGroups = col.Name
		}
	}
	return cmp.Or(overall, withinGroups, fitted.RowNumber)
}

// increasesWithinGroups reports whether x is strictly increasing within each level of some factor, like the days in a
// table that lists one shop after another.
func increasesWithinGroups(t *fitted.Table, x []float64) bool {
	const minRows = 5 // per group, on average: fewer may be in order by chance
	return slices.ContainsFunc(t.Columns, func(col datafile.Column) bool {
		if col.Groups == nil || !slices.Equal(col.Shape, []int{len(x)}) || len(x) < minRows*len(col.Groups) {
			return false
		}
		last := map[string]float64{}
		for row, now := range x {
			if before, ok := last[col.Text(row)]; ok && !(now > before) {
				return false
			}
			last[col.Text(row)] = now
		}
		return true
	})
}

// splitSeries returns the rows of each series, by its name, in order of time.
func splitSeries(t *fitted.Table, times []float64) map[string][]int {
	series := map[string][]int{}
	for row, name := range seriesNames(t, times) {
		series[name] = append(series[name], row)
	}
	for _, rows := range series {
		slices.SortStableFunc(rows, func(a, b int) int { return cmp.Compare(times[a], times[b]) })
	}
	return series
}

// seriesNames names each row's series by its levels of the factors that differ between rows of the same time.
func seriesNames(t *fitted.Table, times []float64) []string {
	names := make([]string, len(times))
	for i := range t.Columns {
		col := &t.Columns[i]
		if col.Groups == nil || len(col.Shape) != 1 || col.Shape[0] != len(times) || fitted.IsObserved(col, t.Observed) {
			continue
		}
		levelAt, differs := map[float64]string{}, false
		for row, now := range times {
			level, ok := levelAt[now]
			differs = differs || ok && level != col.Text(row)
			levelAt[now] = col.Text(row)
		}
		if !differs {
			continue // a function of time, such as the day of the week
		}
		for row := range names {
			names[row] = strings.TrimPrefix(names[row]+", "+col.Text(row), ", ")
		}
	}
	return names
}
