package datafile

import (
	"math"
	"slices"
	"strings"
	"time"
)

// shown is what a number format (ECMA-376, part 1, 18.8.30 and 18.8.31) makes of a number.
type shown int

const (
	asNumber shown = iota
	asDate         // with a time of the day or without
	asClock        // the time of the day alone
)

// builtInFormats are those that files have no codes for: dates and times, the later ones in East Asia.
func builtInFormat(id int) shown {
	switch {
	case id >= 18 && id <= 21, id >= 32 && id <= 35:
		return asClock
	case id >= 14 && id <= 22, id >= 27 && id <= 36, id >= 50 && id <= 58:
		return asDate
	}
	return asNumber
}

// formatOf reads a format code, of which the first section is for positive numbers. A time that passes a day, [h]:mm, stays a number of days.
func formatOf(code string) shown {
	var marks []rune // without texts in quotes or after \, blanks as wide as a character, fillings, colours and conditions
	runes := []rune(strings.ToLower(code))
	for i := 0; i < len(runes) && runes[i] != ';'; i++ {
		switch c := runes[i]; c {
		case '"', '[':
			end := map[rune]rune{'"': '"', '[': ']'}[c]
			n := slices.Index(runes[i+1:], end)
			if n < 0 {
				n = len(runes) - i - 1
			}
			if c == '[' && n > 0 && strings.Trim(string(runes[i+1:i+1+n]), "hms") == "" {
				return asNumber
			}
			i += n + 1
		case '\\', '_', '*':
			i++
		default:
			marks = append(marks, c)
		}
	}
	has := func(any string) bool { return strings.ContainsAny(string(marks), any) }
	switch {
	case strings.HasPrefix(string(marks), "general"):
		return asNumber
	case has("yd"), has("m") && !has("hs0#?"): // mmm is a month, mm:ss a time that has passed
		return asDate
	case has("h"):
		return asClock
	}
	return asNumber
}

// timeText writes a number of days since an epoch as files of text have it, to the millisecond: Excel's numbers tell no more.
func timeText(epoch time.Time, days float64, as shown) string {
	whole := math.Floor(days)
	at := epoch.AddDate(0, 0, int(whole)).Add(time.Duration(math.Round((days-whole)*86400e3)) * time.Millisecond)
	if as == asClock && whole == 0 {
		return at.Format("15:04:05.999")
	}
	return dateText(at.Unix(), int64(at.Nanosecond()))
}
