package predict

// This file refuses the keys of new rows that would join a fitted group only by their value: the plot 1.10 is not the plot 1.1.
// A run names the groups of a column in one format, such as 0.50 and 0.75, by their values, so new rows may have such a format too.

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// KeyRules say how new rows are matched to the fitted groups.
type KeyRules struct {
	NewGroups bool // unknown keys are new groups
	IsBlock   bool // the rows are part of a table, whose other rows may show its format
}

// Check returns an error if a numeric key is a fitted group's name with more zeros, and the new rows don't show why.
func (k KeyRules) Check(m prepared.Model, data model.Data) error {
	hasFraction := func(level string) bool { return fractionOf(level) != "" }
	for _, c := range m.Columns {
		if !slices.ContainsFunc(c.Groups, hasFraction) {
			continue
		}
		source := c.Name
		if inner, ok := strings.CutPrefix(source, "factor("); ok {
			source = strings.TrimSuffix(inner, ")")
		}
		for _, name := range slices.Sorted(maps.Keys(data)) {
			a, _ := data[name].(dataset.Array)
			if gaps, ok := data[name].(*dataset.MissingError); ok {
				a = gaps.Known
			}
			if a.Spelled == nil || formula.NormalisedName(name) != formula.NormalisedName(source) {
				continue
			}
			keys, err := a.Spelled()
			if err != nil {
				return err
			}
			if key, group := k.padded(c.Groups, keys); key != "" {
				return fmt.Errorf("data %q: the key %s is not the fitted group %s, though equal as a number: write %[3]s if you mean that group, "+
					"and give a new group a name that differs as a number", name, key, group)
			}
		}
	}
	return nil
}

// padded returns the first key that Check refuses and the group of its value, or "".
func (k KeyRules) padded(groups, keys []string) (key, group string) {
	named := map[string]string{} // by the name with a decimal point
	for _, name := range groups {
		text, _ := withDecimalPoint(name)
		named[text] = name
	}
	fewest := math.MaxInt      // decimals of any key
	known := map[string]bool{} // the groups that keys have by name or by value
	var suspects []string
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		text, x := withDecimalPoint(key)
		if math.IsNaN(x) {
			continue
		}
		fraction := fractionOf(text)
		fewest = min(fewest, len(fraction))
		short := withoutPadding(text)
		switch {
		case named[text] != "":
			known[text] = true
		case named[short] != "":
			known[short] = true
			if fractionOf(short) != "" { // 2.0 is just a float's way to write 2
				suspects = append(suspects, key)
			}
		}
	}
	for _, key := range suspects {
		isMixed := len(fractionOf(key)) > fewest
		showsFormat := !isMixed && (len(known) > 1 || k.IsBlock)
		isNewGroup := isMixed && k.NewGroups // as package dataset numbers it
		if !showsFormat && !isNewGroup {
			text, _ := withDecimalPoint(key)
			return key, named[withoutPadding(text)]
		}
	}
	return "", ""
}

// fractionOf returns the digits that end a decimal number after its mark, or "".
func fractionOf(number string) string {
	text, x := withDecimalPoint(number)
	_, fraction, _ := strings.Cut(text, ".")
	if math.IsNaN(x) || strings.Trim(fraction, "0123456789") != "" {
		return ""
	}
	return fraction
}

// withoutPadding removes the trailing zeros of a number with a decimal point.
func withoutPadding(text string) string {
	if fractionOf(text) == "" {
		return text
	}
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}
