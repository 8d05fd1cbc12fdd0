// Package numeral recognises texts that consist of decimal digits.
package numeral

import "strings"

// IsDigits reports whether a text has at least one digit, and nothing else.
func IsDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }

// IsCode reports whether a text is an integer with leading zeros, such as 01010, which may be a label.
func IsCode(text string) bool {
	// Testing the second byte first keeps the commonest cells, such as 0.5, off the slower path.
	return len(text) > 1 && text[0] == '0' && text[1]-'0' <= 9 && IsDigits(text)
}
