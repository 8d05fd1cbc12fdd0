package statistical

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// The value labels of SPSS, Stata and R's haven. All three readers decode them here, so that a table has the same
// columns in each format.

// labelNumbers gives a numeric column its value labels, if any of its values x has one. NaN is a missing value.
func labelNumbers(c *column.Column, x []float64, labels map[float64]string) {
	if !slices.ContainsFunc(x, func(v float64) bool { return labels[v] != "" }) {
		return
	}
	c.Called, c.Declared = labelledLevels(x, labels, func(v float64) string {
		if v != v {
			return ""
		}
		return strconv.FormatFloat(v+0, 'f', -1, 64) // adding 0 turns -0 into 0
	})
	c.Declared.Type = dataset.DeclaredLabelled
	c.AddCategories(c.Declared.Levels)
}

// labelledText returns a column of strings, in which "" is missing. If any has a value label, it is a factor.
func labelledText(name string, codes []string, labels map[string]string) column.Column {
	if !slices.ContainsFunc(codes, func(code string) bool { return code != "" && labels[code] != "" }) {
		c := textColumn(name, codes)
		c.Declared = column.DeclaredText
		return c
	}
	names, declared := labelledLevels(codes, labels, func(code string) string { return code })
	c := textColumn(name, names)
	c.Declared, declared.Type = declared, dataset.DeclaredFactor
	c.AddCategories(declared.Levels)
	return c
}

// labelledLevels returns the level of each element, and all levels in the order of their values: as in haven's
// as_factor, those that occur and those that have a label. Unlike there, values that share a label stay apart, as they
// do in SPSS and Stata. format returns "" for a missing value.
func labelledLevels[V cmp.Ordered](x []V, labels map[V]string, format func(V) string) ([]string, *dataset.Declaration) {
	index := map[V]int{}
	add := func(v V) {
		if _, ok := index[v]; !ok && format(v) != "" {
			index[v] = 0
		}
	}
	for _, v := range x {
		add(v)
	}
	for v, label := range labels {
		if label != "" {
			add(v)
		}
	}
	d := &dataset.Declaration{}
	for i, v := range slices.Sorted(maps.Keys(index)) {
		index[v], d.Values, d.Labels = i, append(d.Values, format(v)), append(d.Labels, labels[v])
		d.Levels = append(d.Levels, cmp.Or(labels[v], d.Values[i]))
	}
	makeDistinct(d.Levels, d.Values)
	names := make([]string, len(x))
	for row, v := range x {
		if i, ok := index[v]; ok {
			names[row] = d.Levels[i]
		}
	}
	return names, d
}

// makeDistinct appends their values to the names that occur more than once. The result may be another level's name, so
// it is checked again, a few times at most.
func makeDistinct(names, values []string) {
	const rounds = 4
	for range rounds {
		count := make(map[string]int, len(names))
		for _, name := range names {
			count[name]++
		}
		if len(count) == len(names) {
			return
		}
		for i, name := range names {
			if count[name] > 1 {
				names[i] += " (" + values[i] + ")"
			}
		}
	}
}
