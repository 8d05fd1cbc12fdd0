package datafile

// This file infers what depends on all parts of a Table: Booleans, the forms of numbers, and units.

import (
	"slices"
)

// inferBool converts a text column to booleans if no part has any other words in it.
func (t *Table) inferBool(c *Column, text bool) error {
	for _, pair := range [][2]string{{"true", "false"}, {"yes", "no"}} {
		if yes := pair[0] == "yes"; !yes && !text {
			continue
		}
		texts := *c
		if !c.toBool(pair[0], pair[1]) {
			continue
		}
		words, err := t.booleanWords(c.Name, pair)
		if err != nil {
			return err
		}
		if words == nil {
			*c = texts
			continue
		}
		if c.Words = *words; pair[0] == "yes" {
			c.noteYes()
		}
		return nil
	}
	return nil
}

// booleanWords returns a column's spelling of a pair of words, or nil if some part contains another word.
func (t *Table) booleanWords(name string, pair [2]string) (*[2]string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := truthKey{name, pair[0]}
	if words, known := t.truths[key]; known {
		return words, nil
	}
	words, counts := [2]string{pair[1], pair[0]}, tally{}
	for _, p := range t.parts {
		cols, err := t.files[p.file].read(p.part, []string{name})
		if err != nil {
			return nil, err
		}
		if err := cols.Damage(); err != nil {
			return nil, err
		}
		c := cols.Get(name).known()
		if len(c.Strings) > 0 && !c.toBool(pair[0], pair[1]) {
			t.truths[key] = nil
			return nil, nil
		}
		counts.add(c.tally)
		for k, word := range c.lastWords {
			if c.tally[word] > 0 {
				words[k] = word
			}
		}
	}
	if !t.byPart {
		words = counts.commonest(words)
	}
	t.truths[key] = &words
	return &words, nil
}

// examplesOf returns a cell of each form in a column, or enough of them to show that it is not numeric.
func (t *Table) examplesOf(name string) ([]example, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if all, known := t.examples[name]; known {
		return all, nil
	}
	var all []example
	seen, units := map[numberForm]bool{}, map[string]bool{"": true}
	isText := func() bool { return seen[numberForm{}] || len(units) > 2 }
	for i := 0; i < len(t.parts) && !isText(); i++ {
		cols, err := t.unifiedPart(i, []string{name})
		if err != nil {
			return nil, err
		}
		if err := cols.Damage(); err != nil {
			return nil, err
		}
		c := cols.Get(name).known()
		for row, cell := range c.Strings {
			if cell == "" || (isMissingCode(cell) && c.Categories == nil) || isText() {
				continue
			}
			if form := formOf(cell); !seen[form] {
				seen[form], units[form.unit] = true, true
				all = append(all, example{text: cell, place: c.Place(row)})
			}
		}
	}
	t.examples[name] = all
	return all, nil
}

// checkTimeUnits makes the columns unusable whose units differ between files.
func (t *Table) checkTimeUnits() {
	for _, name := range t.names {
		var units timeUnits
		for _, f := range t.files {
			if len(f.rows) > 0 {
				units.add(f.path, f.heads.Get(name), slices.Max(f.rows))
			}
		}
		if units.err != nil {
			t.fail(name, units.err)
		}
	}
}
