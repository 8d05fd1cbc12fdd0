package dataset

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// Identifiers that look like numbers: as numbers the plots 1.1 and 1.10 are equal, and so are two long serial numbers.
// As groups they are told apart by how the file spells them.

// exactIntegers is the magnitude from which a float64 no longer has every integer.
const exactIntegers = 1 << 53

// spelling returns element i as the file has it, if that is known, and else its label.
func (r *raw) spelling(i int) string {
	if r.spelled != nil && r.spelled[i] != "" {
		return printable(r.spelled[i])
	}
	return r.label(i)
}

// spellingMatters reports whether numeric columns hold identifiers that their values don't determine: two spellings
// have the same value, a value has lost digits, or a number has a trailing zero that others lack (1.10 beside 1.2).
// This is false for a fixed format such as 1.0 and 2.0, whose groups are labelled 1 and 2.
func spellingMatters(columns ...*raw) bool {
	first := map[float64]string{}
	fewest, padded := math.MaxInt, 0 // decimals of any number, and of one that ends in a zero
	for _, r := range columns {
		for i, text := range r.spelled {
			x := r.at(i)
			other, seen := first[x]
			if text == "" || x != x || other == text {
				continue
			}
			if seen || math.Abs(x) >= exactIntegers && digitsOf(text) == text {
				return true
			}
			first[x] = text
			_, decimals, _ := strings.Cut(strings.Replace(text, ",", ".", 1), ".")
			if fewest = min(fewest, len(decimals)); strings.HasSuffix(decimals, "0") && digitsOf(decimals) == decimals {
				padded = max(padded, len(decimals))
			}
		}
	}
	return padded > max(1, fewest)
}

// nameBySpelling converts a numeric column to strings if any group is labelled by its spelling in the file. known lists
// the existing groups. An unknown spelling joins the group of its value, unless new groups are allowed and spelling
// matters.
func (r *raw) nameBySpelling(known []string, matters, grows bool) {
	if r.spelled == nil {
		return
	}
	exists := make(map[string]bool, len(known))
	for _, name := range known {
		exists[name] = true
	}
	names, texts, differs := map[groupKey]string{}, make([]string, r.size()), false
	for i := range texts {
		if x := r.at(i); x != x {
			return // an error that names the row follows
		}
		name, ok := names[r.key(i)]
		if !ok {
			spelled, label := r.spelling(i), r.label(i)
			if other := withOtherMark(spelled, r.at(i)); !exists[spelled] && exists[other] {
				spelled = other
			}
			if name = label; exists[spelled] || matters && (grows || !exists[label]) {
				name = spelled
			}
			names[r.key(i)], differs = name, differs || name != label
		}
		texts[i] = name
	}
	if r.spelled = nil; differs {
		r.texts, r.floats, r.ints = texts, nil, nil
	}
}

// withOtherMark returns a spelling of x with a decimal point instead of a decimal comma, or the reverse.
func withOtherMark(text string, x float64) string {
	pointed := strings.Replace(text, ",", ".", 1)
	if value, ok := decimalValue(pointed); !ok || value != x { // the mark separates thousands
		return text
	} else if pointed != text {
		return pointed
	}
	return strings.Replace(text, ".", ",", 1)
}

// equalNumbersNote warns if two levels of a column are numerically equal, such as 01 and 1. It returns "" otherwise.
func equalNumbersNote(column string, names []string) string {
	first := map[float64]string{}
	for _, name := range names {
		x, ok := decimalValue(strings.Replace(name, ",", ".", 1))
		if !ok || math.Abs(x) >= exactIntegers {
			continue
		}
		if other, ok := first[x]; ok {
			return fmt.Sprintf("%q and %q are two groups of %s, though equal as numbers: if they are one, write them alike in the data",
				other, name, column)
		}
		first[x] = name
	}
	return ""
}

// spelledAs returns the words of a Boolean column, such as no and YES, in the case that they have among known levels.
func spelledAs(known []string, words [2]string) [2]string {
	for k, word := range words {
		if word == "" || slices.Contains(known, word) {
			continue
		}
		if i := slices.IndexFunc(known, func(level string) bool { return strings.EqualFold(level, word) }); i >= 0 {
			words[k] = known[i]
		}
	}
	return words
}
