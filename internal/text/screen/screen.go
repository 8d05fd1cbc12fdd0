// Package screen fits text into the columns of a terminal.
package screen

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Size of a terminal that doesn't tell, and of a file: VT100's.
const (
	Columns = 80
	Rows    = 24
)

// wide are the letters that take two columns.
var wide = []*unicode.RangeTable{unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana, {
	R16: []unicode.Range16{{Lo: 0x3000, Hi: 0x303e, Stride: 1}, {Lo: 0xff01, Hi: 0xff60, Stride: 1}, {Lo: 0xffe0, Hi: 0xffe6, Stride: 1}},
	R32: []unicode.Range32{{Lo: 0x1f300, Hi: 0x1f64f, Stride: 1}, {Lo: 0x1f900, Hi: 0x1f9ff, Stride: 1}},
}}

// width returns how many columns a letter takes.
func width(r rune) int {
	switch {
	case r < 0x300:
		return 1
	case unicode.In(r, unicode.Mn, unicode.Me):
		return 0
	case unicode.In(r, wide...):
		return 2
	}
	return 1
}

// Width returns how many columns a text takes.
func Width(text string) (n int) {
	for _, r := range text {
		n += width(r)
	}
	return n
}

// Pad returns a text with spaces after it, as many as make it so many columns wide.
func Pad(text string, columns int) string {
	return text + strings.Repeat(" ", max(0, columns-Width(text)))
}

// Printable returns a text in which letters that a terminal would obey are written out: \n, \x1b.
func Printable(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

// Cut shortens a text to so many columns, from 1 on.
func Cut(text string, columns int) string {
	if columns < 1 || Width(text) <= columns {
		return text
	}
	return head(text, columns-1) + "…"
}

// head returns as much of a text's beginning as so many columns hold.
func head(text string, columns int) string {
	for i, r := range text {
		if columns -= width(r); columns < 0 {
			return text[:i]
		}
	}
	return text
}

// Wrap breaks a text between words into lines of at most so many columns.
func Wrap(text string, columns int) []string { return Fill(strings.Fields(text), columns) }

// Fill puts words, or what else is not to be broken, into lines of at most so many columns. A longer one has a line of its own.
func Fill(words []string, columns int) []string {
	var lines []string
	line := ""
	for _, word := range words {
		switch {
		case line == "":
			line = word
		case Width(line)+1+Width(word) <= columns:
			line += " " + word
		default:
			lines = append(lines, line)
			line = word
		}
	}
	return append(lines, line)
}

// Hang breaks the lines of a text that are longer than so many columns; what follows the first part of one is indented.
func Hang(text string, columns int) string {
	const indent = 4
	var b strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if Width(line) <= columns {
			b.WriteString(line + "\n")
			continue
		}
		begin := line[:len(line)-len(strings.TrimLeft(line, " "))]
		for i, part := range Wrap(line, columns-len(begin)-indent) {
			b.WriteString(begin + strings.Repeat(" ", indent*min(i, 1)) + part + "\n")
		}
	}
	return b.String()
}

// fewest is to how many columns Names shortens at most: one letter between two ellipses, and a number.
const fewest = 8

// Names shortens names to so many columns, such that no two that differ look the same: each keeps the place where it parts from those that
// are most like it.
func Names(names []string, columns int) []string {
	columns = max(columns, fewest)
	out := make([]string, len(names))
	order := make([]int, len(names))
	for i, name := range names {
		out[i], order[i] = Printable(name), i
	}
	full := slices.Clone(out)
	slices.SortStableFunc(order, func(a, b int) int { return strings.Compare(full[a], full[b]) })
	seen := map[string]int{}
	for k, i := range order {
		parts := 0
		for _, other := range []int{k - 1, k + 1} {
			if other >= 0 && other < len(order) {
				parts = max(parts, common(full[i], full[order[other]]))
			}
		}
		out[i] = around(full[i], parts, columns)
		if before, ok := seen[out[i]]; ok && full[before] != full[i] {
			number := "…" + strconv.Itoa(i+1)
			out[i] = head(out[i], columns-Width(number)) + number
		}
		seen[out[i]] = i
	}
	return out
}

// common returns how many letters two texts begin with that are the same.
func common(a, b string) (n int) {
	x, y := []rune(a), []rune(b)
	for n < len(x) && n < len(y) && x[n] == y[n] {
		n++
	}
	return n
}

// around returns the beginning of a name and, where that does not reach the letter of a number, what stands around that.
func around(name string, letter, columns int) string {
	if Width(name) <= columns {
		return name
	}
	letters := []rune(name)
	if Width(string(letters[:min(letter+1, len(letters))])) < columns {
		return Cut(name, columns)
	}
	begin := head(name, columns/3) + "…"
	rest := columns - Width(begin)
	from := len(letters) // the end of the name, or what begins a little before the letter
	for from > 0 && Width(string(letters[from-1:])) <= rest {
		from--
	}
	return begin + Cut(string(letters[min(from, max(0, letter-rest/4)):]), rest)
}
