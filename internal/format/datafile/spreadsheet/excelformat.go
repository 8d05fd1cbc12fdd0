package spreadsheet

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// formatKind says how a number format (ECMA-376, part 1, 18.8.30 and 18.8.31) displays a number.
type formatKind int

const (
	asNumber formatKind = iota
	asDate              // with or without a time of day
	asClock             // a time of day
)

// builtInFormat classifies the built-in formats, for which files have no format code. IDs from 27 up are East Asian.
func builtInFormat(id int) formatKind {
	switch {
	case id >= 18 && id <= 21, id >= 32 && id <= 35:
		return asClock
	case id >= 14 && id <= 22, id >= 27 && id <= 36, id >= 50 && id <= 58:
		return asDate
	}
	return asNumber
}

// formatOf classifies a format code by its first section, which applies to positive numbers. Elapsed time, [h]:mm,
// stays a number of days.
func formatOf(code string) formatKind {
	var marks []rune // without literals, padding, fills, colours and conditions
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
	case has("yd"), has("m") && !has("hs0#?"): // mmm is a month, but mm:ss is elapsed time
		return asDate
	case has("h"):
		return asClock
	}
	return asNumber
}

// fixedDecimals returns the number of decimals that a plain format code such as 0.00 always displays, and 0 for any
// other code.
func fixedDecimals(code string) int {
	decimals, ok := strings.CutPrefix(strings.TrimPrefix(code, "#,##"), "0.")
	if !ok || strings.Trim(decimals, "0") != "" {
		return 0
	}
	return len(decimals)
}

// padded returns the text of a numeric cell as its format displays it if that only adds trailing zeros, and otherwise
// "". A workbook stores the value alone, so the format is the only trace of a typed 1.10. A format that rounds is
// ignored, since it would merge different values.
func (x *excel) padded(kind, style, value string) string {
	i, err := strconv.Atoi(style)
	if err != nil || i < 0 || i >= len(x.decimals) || x.decimals[i] == 0 || kind != "" && kind != "n" {
		return ""
	}
	number, err := column.ParseFloat(value)
	text := strconv.FormatFloat(number, 'f', x.decimals[i], 64)
	if back, _ := column.ParseFloat(text); err != nil || back != number || !strings.HasSuffix(text, "0") {
		return ""
	}
	return text
}

// timeText formats a serial date, in days since epoch, to the millisecond, which is Excel's resolution.
func timeText(epoch time.Time, days float64, as formatKind) string {
	whole := math.Floor(days)
	at := epoch.AddDate(0, 0, int(whole)).Add(time.Duration(math.Round((days-whole)*86400e3)) * time.Millisecond)
	if as == asClock && whole == 0 {
		return at.Format("15:04:05.999")
	}
	return column.DateText(at.Unix(), int64(at.Nanosecond()))
}
