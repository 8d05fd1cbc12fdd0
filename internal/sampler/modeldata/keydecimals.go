package modeldata

// A factor whose keys have one number format, such as 0.50 and 0.75, names its groups by their values. The names then can't tell
// whether the key 1.10 of a new row is the group 1.1 or another plot. This file records the format, which can.

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// KeyDecimalsFile is where a run keeps Model.KeyDecimals. Its prefix lets coordinators of earlier releases store it.
const KeyDecimalsFile = store.ModelText + "keys.json"

// DecimalKeys is a factor that has a group such as 1.1, with the keys of some rows as their file spells them.
type DecimalKeys struct {
	Factor string   // the name of the model's column
	Keys   []string // distinct and sorted

	groups map[string]string // the names, by their spelling with a decimal point
}

// DecimalKeysOf returns the factors of m that have a group such as 1.1, if data has their keys as numbers in text.
func DecimalKeysOf(m *model.Model, data model.Data) (all []DecimalKeys, err error) {
	for _, c := range m.Columns {
		if !hasDecimalGroup(c) {
			continue
		}
		a := keysIn(data, c.Name)
		if a.Spelled == nil || a.F64 == nil {
			continue
		}
		keys, err := a.Spelled()
		if err != nil {
			return nil, err
		}
		f := DecimalKeys{Factor: c.Name, Keys: slices.Compact(slices.Sorted(slices.Values(keys))), groups: map[string]string{}}
		for _, name := range c.Groups {
			f.groups[strings.Replace(name, ",", ".", 1)] = name
		}
		all = append(all, f)
	}
	return all, nil
}

func hasDecimalGroup(c model.Column) bool {
	return slices.ContainsFunc(c.Groups, func(name string) bool { return Decimals(name) > 0 })
}

// keysIn returns the column of data that a factor is read from, or zero. As for models, case and separators don't matter.
func keysIn(data model.Data, factor string) dataset.Array {
	if inner, ok := strings.CutPrefix(factor, "factor("); ok {
		factor = strings.TrimSuffix(inner, ")")
	}
	separators := strings.NewReplacer(" ", "", "_", "", ".", "", "-", "")
	x, ok := data[factor]
	for _, name := range slices.Sorted(maps.Keys(data)) {
		if !ok && strings.EqualFold(separators.Replace(name), separators.Replace(factor)) {
			x, ok = data[name], true
		}
	}
	if gaps, ok := x.(*dataset.MissingError); ok {
		return gaps.Known
	}
	a, _ := x.(dataset.Array)
	return a
}

// GroupByValue returns the group whose name a key pads with zeros, as 1.10 does 1.1. It returns "" if there is none, or if
// the key is a group itself. An integer's zeros don't count: 2.0 is how a column of floats writes 2.
func (f DecimalKeys) GroupByValue(key string) string {
	key = strings.Replace(key, ",", ".", 1)
	short := strings.TrimRight(key, "0")
	if f.groups[key] != "" || Decimals(key) <= 0 || Decimals(short) <= 0 {
		return ""
	}
	return f.groups[short]
}

// Decimals returns the number of digits after a number's decimal point or comma. It returns -1 for other text, and for a
// number with an exponent.
func Decimals(number string) int {
	number = strings.Replace(number, ",", ".", 1)
	if _, err := strconv.ParseFloat(number, 64); err != nil || strings.Trim(number, "+-.0123456789") != "" {
		return -1
	}
	_, fraction, _ := strings.Cut(number, ".")
	return len(fraction)
}

// paddedTo returns the most decimals that the keys show to be their format: those that all have, or those of a key that is a
// group by its value. It returns -1 if there is no number among them.
func (f DecimalKeys) paddedTo() int {
	fewest, matched := -1, -1
	for _, key := range f.Keys {
		n := Decimals(key)
		if n >= 0 && (fewest < 0 || n < fewest) {
			fewest = n
		}
		if f.GroupByValue(key) != "" {
			matched = max(matched, n)
		}
	}
	return max(fewest, matched)
}

// RecordKeyDecimals sets KeyDecimals. It calls rows, for the fitted rows or some of them, only if a factor needs them.
func (m *Model) RecordKeyDecimals(rows func() (model.Data, error)) error {
	if !slices.ContainsFunc(m.Columns, hasDecimalGroup) {
		return nil
	}
	data, err := rows()
	if err != nil {
		return err
	}
	factors, err := DecimalKeysOf(m.Model, data)
	m.KeyDecimals = map[string]int{}
	for _, f := range factors {
		if n := f.paddedTo(); n >= 0 {
			m.KeyDecimals[f.Factor] = n
		}
	}
	return err
}

// keyDecimalsDocument returns the content of KeyDecimalsFile, or zero if there is nothing to record.
func (m Model) keyDecimalsDocument() (plan.Document, error) {
	if len(m.KeyDecimals) == 0 {
		return plan.Document{}, nil
	}
	text, err := json.MarshalIndent(m.KeyDecimals, "", "  ")
	return plan.Document{Text: append(text, '\n')}, err
}
