package dataset

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// alikeNote warns if two levels of a column differ only in case, spacing, a trailing full stop or the encoding of
// accents. Such a typo splits a group while the summary still looks right. It returns "" if there are none.
func alikeNote(column string, names []string) string {
	pairs := alike(names)
	if len(pairs) == 0 {
		return ""
	}
	quoted := strconv.Quote
	if accented(pairs[0][0]) || accented(pairs[0][1]) { // or they would look the same in the message too
		quoted = strconv.QuoteToASCII
	}
	others := ""
	switch n := len(pairs) - 1; {
	case n == 1:
		others = ", and one more such pair"
	case n > 1:
		others = fmt.Sprintf(", and %d more such pairs", n)
	}
	return fmt.Sprintf("%s and %s are two groups of %s%s: if they are one, write them alike in the data", quoted(pairs[0][0]), quoted(pairs[0][1]), column, others)
}

// alike returns the pairs of names that look the same.
func alike(names []string) (pairs [][2]string) {
	plain, coarse := map[string]string{}, map[string][]string{}
	for _, name := range names {
		key := folded(name)
		if other, ok := plain[key]; ok {
			pairs = append(pairs, [2]string{other, name})
			continue
		}
		plain[key] = name
		if isASCII(key) {
			continue
		}
		key = letters(key)
		for _, other := range coarse[key] { // a combining accent against a precomposed letter
			if accented(other) != accented(name) {
				pairs = append(pairs, [2]string{other, name})
				break
			}
		}
		coarse[key] = append(coarse[key], name)
	}
	return pairs
}

// folded normalises a name: lower case, single spaces, no unprintable characters and no trailing full stop. Full-width
// forms become ASCII.
func folded(name string) string {
	name = strings.Map(func(r rune) rune {
		switch {
		case r >= 0xff01 && r <= 0xff5e:
			r -= 0xff01 - '!'
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsPrint(r):
			return -1
		}
		return unicode.ToLower(r)
	}, name)
	return strings.TrimRight(strings.Join(strings.Fields(name), " "), ". ")
}

// letters replaces each letter that is non-ASCII or has a combining accent with a placeholder.
func letters(text string) string {
	var out []rune
	for _, r := range text {
		if unicode.Is(unicode.Mn, r) && len(out) > 0 {
			out[len(out)-1] = unicode.ReplacementChar
			continue
		}
		if r > unicode.MaxASCII {
			r = unicode.ReplacementChar
		}
		out = append(out, r)
	}
	return string(out)
}

// accented reports whether text contains combining accents.
func accented(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Mn, r) })
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}
