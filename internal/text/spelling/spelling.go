// Package spelling suggests corrections for misspelt names, by Levenshtein distance.
package spelling

import (
	"fmt"
	"strings"
)

// Nearest returns the candidate closest to word, ignoring case, if at most a third of its letters (or one) differ.
// Otherwise it returns the last candidate that word, of at least three letters, is a prefix of, or "".
func Nearest(word string, candidates []string) string {
	word = strings.ToLower(word)
	best, bestDistance := "", 1+max(1, len(word)/3)
	completion := ""
	for _, c := range candidates {
		if d := editDistance(word, strings.ToLower(c)); d < bestDistance {
			best, bestDistance = c, d
		}
		if len(word) >= 3 && strings.HasPrefix(strings.ToLower(c), word) {
			completion = c
		}
	}
	if best == "" {
		return completion
	}
	return best
}

// editDistance returns the Levenshtein distance of a and b in bytes.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(cost, row[j]+1, diagonal+1)
		}
	}
	return row[len(b)]
}

// DidYouMean returns a clause for an error message that suggests the Nearest candidate, or "".
func DidYouMean(word string, candidates []string) string {
	if near := Nearest(word, candidates); near != "" {
		return fmt.Sprintf("; did you mean %q?", near)
	}
	return ""
}
