package datafile

import (
	"maps"
	"math"
	"slices"
	"strings"
)

// Columns of true and false, or of yes and no, in any case.

// tally counts the spellings of such words.
type tally map[string]int

func (t tally) add(other tally) {
	for word, n := range other {
		t[word] += n
	}
}

// commonest returns the most frequent spelling of each word. A tie goes to the first in bytewise order.
func (t tally) commonest(words [2]string) [2]string {
	var most [2]int
	for _, spelling := range slices.Sorted(maps.Keys(t)) {
		for k := range words {
			if strings.EqualFold(spelling, words[k]) && t[spelling] > most[k] {
				words[k], most[k] = spelling, t[spelling]
			}
		}
	}
	return words
}

// tallyOf adds up the tallies of the parts of a column.
func tallyOf(parts []*Column) tally {
	all := tally{}
	for _, c := range parts {
		all.add(c.tally)
	}
	return all
}

// toBool converts a text column to booleans if it holds only the two words, in any case, and reports whether it did.
// With missing values the result is 0, 1 and NaN. Declared categories that differ only in case keep their
// names, in Called.
func (c *Column) toBool(yes, no string) bool {
	b := make([]bool, len(c.Strings))
	words, counts := [2]string{no, yes}, tally{}
	var gaps []int
	for i, s := range c.Strings {
		if s == "" && c.hasMissing {
			gaps = append(gaps, i)
			continue
		}
		b[i] = strings.EqualFold(s, yes)
		if !b[i] && !strings.EqualFold(s, no) {
			return false
		}
		words[boolByte(b[i])] = s
		counts[s]++
	}
	c.tally, c.lastWords = counts, words
	for _, word := range words {
		is := func(s string) bool { return strings.EqualFold(s, word) }
		if i := slices.IndexFunc(c.Categories, is); i >= 0 && slices.ContainsFunc(c.Categories[i+1:], is) {
			c.Called = c.Strings
		}
	}
	if c.Bool, c.Words, c.Strings = b, counts.commonest(words), nil; c.hasMissing {
		c.toFloats()
	}
	for _, i := range gaps {
		c.F64[i] = math.NaN()
	}
	return true
}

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
