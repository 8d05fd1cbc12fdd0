package dataset

// This file matches labels to levels that were written in another way, as those of a stored run may be.

import (
	"strings"

	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/numeral"
)

// levelCodes maps labels to the indices of levels.
type levelCodes map[string]int64

// codesOf indexes levels by their names. Those that Python has written are also found by the label of a declared value:
// 2.0 by 2, and a time with a UTC offset by that time in UTC.
func codesOf(levels []string) levelCodes {
	codes := make(levelCodes, len(levels))
	for i, name := range levels {
		codes[name] = int64(i)
	}
	for i, name := range levels {
		label, ok := wholeNumber(name)
		if !ok {
			label, ok = dates.InUTC(name)
		}
		if ok && !codes.has(label) {
			codes[label] = int64(i)
		}
	}
	return codes
}

func (c levelCodes) has(label string) bool {
	_, ok := c[label]
	return ok
}

// wholeNumber returns the label of the number that a text such as 2.0 denotes.
func wholeNumber(text string) (label string, ok bool) {
	label, ok = strings.CutSuffix(text, ".0")
	return label, ok && numeral.IsDigits(strings.TrimPrefix(label, "-"))
}

// withoutLeadingZeros returns a label of digits as a number, and any other as it is.
func withoutLeadingZeros(label string) string {
	if !numeral.IsDigits(label) {
		return label
	}
	last := len(label) - 1
	return strings.TrimLeft(label[:last], "0") + label[last:]
}
