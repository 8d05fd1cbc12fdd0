package column

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// Columns of true and false, or of yes and no, in any case.

// Tally counts the spellings of such words.
type Tally map[string]int

// Add adds the counts of another tally.
func (t Tally) Add(other Tally) {
	for word, n := range other {
		t[word] += n
	}
}

// Commonest returns the most frequent spelling of each word. A tie goes to the first in bytewise order.
func (t Tally) Commonest(words [2]string) [2]string {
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

// TallyOf adds up the tallies of the parts of a column.
func TallyOf(parts []*Column) Tally {
	all := Tally{}
	for _, c := range parts {
		all.Add(c.Tally)
	}
	return all
}

// ToBool converts a text column to booleans if it holds only the two words, in any case, and reports whether it did.
// With missing values the result is 0, 1 and NaN. Declared categories that differ only in case keep their
// names, in Called.
func (c *Column) ToBool(yes, no string) bool {
	b := make([]bool, len(c.Strings))
	words, counts := [2]string{no, yes}, Tally{}
	var gaps []int
	for i, s := range c.Strings {
		if s == "" && c.HasMissing {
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
	c.Tally, c.LastWords = counts, words
	for _, word := range words {
		is := func(s string) bool { return strings.EqualFold(s, word) }
		if i := slices.IndexFunc(c.Categories, is); i >= 0 && slices.ContainsFunc(c.Categories[i+1:], is) {
			c.Called = c.Strings
		}
	}
	if c.Bool, c.Words, c.Strings = b, counts.Commonest(words), nil; c.HasMissing {
		c.toFloats()
	}
	for _, i := range gaps {
		c.F64[i] = math.NaN()
	}
	return true
}

// NoteYes notes that yes and no were read as 1 and 0.
func (c *Column) NoteYes() {
	c.Note = fmt.Sprintf("column %s of the data: yes is taken for 1, no for 0", c.Name)
}
