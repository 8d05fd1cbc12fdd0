// Package screen measures, truncates and wraps text for a terminal, and hides how terminals and pipes differ between
// systems. Widths are in columns.
package screen

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// The size assumed for files, and for terminals that don't report theirs: that of a VT100.
const (
	Columns = 80
	Rows    = 24
)

// wide lists the characters that take two columns.
var wide = []*unicode.RangeTable{unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana, {
	R16: []unicode.Range16{{Lo: 0x3000, Hi: 0x303e, Stride: 1}, {Lo: 0xff01, Hi: 0xff60, Stride: 1}, {Lo: 0xffe0, Hi: 0xffe6, Stride: 1}},
	R32: []unicode.Range32{{Lo: 0x1f300, Hi: 0x1f64f, Stride: 1}, {Lo: 0x1f900, Hi: 0x1f9ff, Stride: 1}},
}}

// width returns the display width of a character.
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

// Width returns the display width of a text.
func Width(text string) (n int) {
	for _, r := range text {
		n += width(r)
	}
	return n
}

// Pad appends spaces to a text until it has the given width.
func Pad(text string, columns int) string {
	return text + strings.Repeat(" ", max(0, columns-Width(text)))
}

// Printable escapes control characters, which a terminal would interpret, as in Go source.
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

// Cut truncates a text to the given width, with an ellipsis. A width below 1 means no limit.
func Cut(text string, columns int) string {
	if columns < 1 || Width(text) <= columns {
		return text
	}
	return prefix(text, columns-1) + "…"
}

// prefix returns the longest prefix of a text that fits the given width.
func prefix(text string, columns int) string {
	for i, r := range text {
		if columns -= width(r); columns < 0 {
			return text[:i]
		}
	}
	return text
}

// Wrap breaks a text between words into lines of at most the given width.
func Wrap(text string, columns int) []string { return Fill(strings.Fields(text), columns) }

// Fill packs unbreakable words into lines of at most the given width. A longer word gets a line of its own.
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

// Hang wraps each line that exceeds the given width, with a hanging indent.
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

// minNameWidth leaves Names room for a character between two ellipses, and a number.
const minNameWidth = 8

// Names abbreviates names to the given width and keeps them distinct: each retains the position where it first differs
// from the most similar names.
func Names(names []string, columns int) []string {
	columns = max(columns, minNameWidth)
	out := make([]string, len(names))
	order := make([]int, len(names))
	for i, name := range names {
		out[i], order[i] = Printable(name), i
	}
	full := slices.Clone(out)
	slices.SortStableFunc(order, func(a, b int) int { return strings.Compare(full[a], full[b]) })
	seen := map[string]int{}
	for k, i := range order {
		differsAt := 0
		for _, other := range []int{k - 1, k + 1} {
			if other >= 0 && other < len(order) {
				differsAt = max(differsAt, commonPrefix(full[i], full[order[other]]))
			}
		}
		out[i] = abbreviate(full[i], differsAt, columns)
		if before, ok := seen[out[i]]; ok && full[before] != full[i] {
			number := "…" + strconv.Itoa(i+1)
			out[i] = prefix(out[i], columns-Width(number)) + number
		}
		seen[out[i]] = i
	}
	return out
}

// commonPrefix returns the length of the common prefix of two texts, in characters.
func commonPrefix(a, b string) (n int) {
	x, y := []rune(a), []rune(b)
	for n < len(x) && n < len(y) && x[n] == y[n] {
		n++
	}
	return n
}

// abbreviate keeps the start of a name and, if that does not reach the given position, the characters around it.
func abbreviate(name string, position, columns int) string {
	if Width(name) <= columns {
		return name
	}
	runes := []rune(name)
	if Width(string(runes[:min(position+1, len(runes))])) < columns {
		return Cut(name, columns)
	}
	begin := prefix(name, columns/3) + "…"
	rest := columns - Width(begin)
	from := len(runes) // the end of the name, or a window that starts just before the position
	for from > 0 && Width(string(runes[from-1:])) <= rest {
		from--
	}
	return begin + Cut(string(runes[min(from, max(0, position-rest/4)):]), rest)
}
