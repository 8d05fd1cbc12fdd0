// Package phrase formats lists and sizes for messages.
package phrase

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Some formats a list, abbreviated after limit items: "a, b, c and 2 more".
func Some[T any](items []T, limit int) string {
	var b strings.Builder
	first := items[:min(len(items), limit)]
	for i, x := range first {
		if i > 0 {
			b.WriteString(", ")
		}
		fmt.Fprint(&b, x)
	}
	if more := len(items) - len(first); more > 0 {
		if len(first) > 0 {
			b.WriteString(" and ")
		}
		fmt.Fprintf(&b, "%d more", more)
	}
	return b.String()
}

// Names formats a list of names, abbreviating both the list and long names.
func Names(names []string) string {
	const limit, maxRunes = 12, 40
	short := slices.Clone(names)
	for i, name := range short {
		if r := []rune(name); len(r) > maxRunes {
			short[i] = string(r[:maxRunes]) + "…"
		}
	}
	return Some(short, limit)
}

var units = []string{"B", "kB", "MB", "GB", "TB", "PB", "EB"}

// Bytes formats a size with at most three significant digits: "19 MB", "2.3 GB".
func Bytes[T ~int | ~int64 | ~uint64 | ~float64](n T) string {
	x, unit := float64(n), 0
	for ; x >= 999.5 && unit < len(units)-1; unit++ {
		x /= 1000
	}
	digits := 0
	if unit > 0 && x < 9.95 {
		digits = 1
	}
	return fmt.Sprintf("%.*f %s", digits, x, units[unit])
}

// Duration formats d with at most two units.
func Duration(d time.Duration) string {
	switch {
	case d < 9995*time.Millisecond: // else it would be 10.00 s
		return fmt.Sprintf("%.2f s", d.Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < time.Hour:
		return fmt.Sprintf("%d min %d s", int(d.Minutes()), int(d.Seconds())%60)
	}
	return fmt.Sprintf("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
}

// List joins names as a sentence does: "a, b and c".
func List(names []string) string {
	if n := len(names); n > 1 {
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

// Count formats a number with its noun: 1 chain, 4 chains.
func Count[T ~int | ~int64 | ~uint32](n T, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// ShellQuote quotes a word if a shell would interpret it.
func ShellQuote(word string) string {
	if word != "" && !strings.ContainsFunc(word, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./,=+:@%", r)
	}) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
