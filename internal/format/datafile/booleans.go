package datafile

import (
	"fmt"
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

func (c *Column) noteYes() {
	c.Note = fmt.Sprintf("column %s of the data: yes is taken for 1, no for 0", c.Name)
}
