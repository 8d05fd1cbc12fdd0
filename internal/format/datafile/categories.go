package datafile

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// The types and categories that files declare: Arrow's dictionaries, which pandas and R write to Feather and Parquet,
// and the member "_categories" of a JSON object.

// declaredText is the declaration of every column of strings.
var declaredText = &dataset.Declaration{Type: dataset.DeclaredText}

// Declaration returns what the file declares about the column, or nil. A column with categories is a factor, unless its
// reader knows more.
func (c *Column) Declaration() *dataset.Declaration {
	if c.Categories != nil && (c.Declared == nil || c.Declared.Is(dataset.DeclaredText)) {
		return &dataset.Declaration{Type: dataset.DeclaredFactor, Levels: c.Categories}
	}
	return c.Declared
}

// declareQuotedNumbers declares as text the columns of a JSON file whose strings would become numbers. Other strings
// stay undeclared, since JSON has no other way to write dates.
func declareQuotedNumbers(cols Columns, err error) (Columns, error) {
	for i := range cols {
		if c := cols[i].known(); len(c.Strings) > 0 {
			if _, _, notNumbers := c.numbers(); notNumbers == nil {
				c.Declared = declaredText
			}
		}
	}
	return cols, err
}

// addCategories marks the column as categorical and appends the categories that are new.
func (c *Column) addCategories(names []string) {
	if c.Categories == nil {
		c.Categories = []string{}
	}
	if len(names) <= len(c.Categories) && slices.Equal(names, c.Categories[:len(names)]) {
		return // most batches repeat the dictionary
	}
	seen := make(map[string]bool, len(c.Categories))
	for _, name := range c.Categories {
		seen[name] = true
	}
	for _, name := range names {
		if !seen[name] {
			c.Categories, seen[name] = append(c.Categories, name), true
		}
	}
}

// hasOrder reports whether the order of a field's dictionary is meaningful. In polars' Categorical, unlike its Enum, it
// is merely the order of first occurrence.
func hasOrder(f *arrow.Field) bool {
	return !slices.ContainsFunc(f.Meta, func(pair [2]string) bool { return strings.HasPrefix(pair[0], "_PL_CATEGORICAL") })
}

// addDictionary adds the categories of a batch's column, if it has a dictionary.
func (c *Column) addDictionary(f *arrow.Field, a *arrow.Array) {
	if f.Type.Indices == nil {
		return
	}
	c.Ordinal = f.Type.Ordered
	if !hasOrder(f) {
		c.addCategories(nil)
		return
	}
	names := slices.Clip(a.Words)
	for _, values := range a.Entries() {
		for i := range values.Len {
			if one := (Column{}); !values.IsNull(i) && one.appendValue(&values, i) == nil {
				one.toText()
				names = append(names, one.Strings[0])
			}
		}
	}
	c.addCategories(names)
}

// categoriesKey names the member of a JSON object that declares categorical columns, as drey's Python package writes
// it: {"size": {"names": ["small", "large"], "ordered": true}}.
const categoriesKey = "_categories"

// declareCategories applies the value of categoriesKey to the columns. A value of another form is a comment, like any
// member whose name begins with _.
func (cs Columns) declareCategories(text []byte) {
	var declared map[string]struct {
		Names   []string `json:"names"`
		Ordered bool     `json:"ordered"`
	}
	if json.Unmarshal(text, &declared) != nil {
		return
	}
	for name, d := range declared {
		if c := cs.Get(name); c != nil && d.Names != nil {
			c.known().addCategories(d.Names)
			c.known().Ordinal = d.Ordered
		}
	}
}
