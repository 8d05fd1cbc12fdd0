package column

import (
	"math"
	"math/bits"
	"strconv"
	"strings"
)

// ScanInt parses the integer at the start of text and returns its end. end is 0 if it needs package strconv.
func ScanInt(text string) (x int64, end int) {
	if len(text) < lookahead {
		return slowInteger(text)
	}
	sign := int(boolByte(text[0] == '-'))
	rest := text[sign:]
	if len(rest) < lookahead-1 { // never true: eliminates bounds checks
		return 0, 0
	}
	a := load8(rest)
	n := firstSet(nonDigits(a))
	x = int64(digitsValue(a, n))
	if n == 8 {
		b := load8(rest[8:])
		m := firstSet(nonDigits(b))
		if m == 8 {
			return slowInteger(text)
		}
		x = x*int64(powers[m&15]) + int64(digitsValue(b, m))
		n += m
	}
	if n == 0 {
		return slowInteger(text)
	}
	return (x ^ -int64(sign)) + int64(sign), sign + n
}

func slowInteger(text string) (int64, int) {
	digits, _, end := scanDigits(text, 0)
	switch {
	case digits > math.MaxInt64:
		return 0, 0
	case end > 0 && text[0] == '-':
		return -int64(digits), end
	}
	return int64(digits), end
}

// ScanFloat parses the number at the start of text, correctly rounded, and returns its end. end is 0 if it needs
// package strconv. A number of at most 19 digits whose mark is among its first eight characters is parsed eight digits
// at a time (SWAR), with few branches, because the CPU cannot predict where a number ends.
func ScanFloat(text string, mark byte) (x float64, end int) {
	if len(text) < lookahead {
		return slowFloat(text, mark)
	}
	sign := int(boolByte(text[0] == '-'))
	rest := text[sign:]
	if len(rest) < lookahead-1 { // never true: eliminates bounds checks
		return 0, 0
	}
	a := load8(rest)
	at := nonDigits(a)
	if at == 0 {
		return slowFloat(text, mark)
	}
	at &= -at // the first non-digit
	whole := firstSet(at)
	if (a^uint64(mark^'0')*0x0101010101010101)&(at<<1-at>>7) != 0 {
		if end = sign + whole; whole == 0 || text[end]|0x20 == 'e' {
			return slowFloat(text, mark)
		}
		return signed(float64(int64(digitsValue(a, whole))), sign), end
	}
	below := at>>7 - 1
	a = a&below | load8(rest[1:])&^below // as if there were no mark
	if stop := nonDigits(a); stop != 0 {
		n := firstSet(stop)
		if end = sign + n + 1; n == 0 || text[end]|0x20 == 'e' {
			return slowFloat(text, mark)
		}
		return signed(float64(int64(digitsValue(a, n)))/tens[(n-whole)&15], sign), end
	}
	digits, n := digitsValue(a, 8), 8
	if b := load8(rest[9:]); nonDigits(b) != 0 {
		n = firstSet(nonDigits(b))
		digits = digits*powers[n&15] + digitsValue(b, n)
	} else {
		c := load8(rest[17:])
		m := firstSet(nonDigits(c))
		if m > 3 {
			return slowFloat(text, mark)
		}
		digits = (digits*1e8+digitsValue(b, 8))*powers[m&15] + digitsValue(c, m)
		n += m
	}
	end = sign + 9 + n
	power := whole - 8 - n
	if text[end]|0x20 != 'e' {
		if x, ok := mulPow10(digits, &fives[(power+maxPower)&127]); ok {
			return signed(x, sign), end
		}
	}
	return finishFloat(text, digits, power, end)
}

func slowFloat(text string, mark byte) (float64, int) {
	digits, power, end := scanDigits(text, mark)
	if end == 0 {
		return 0, 0
	}
	return finishFloat(text, digits, power, end)
}

// finishFloat applies the exponent and the sign to digits, which text has up to end. It returns the number and its end,
// or 0 if it needs package strconv.
func finishFloat(text string, digits uint64, power, end int) (float64, int) {
	if end < len(text) && text[end]|0x20 == 'e' {
		power, end = scanExponent(text, end, power)
	}
	x, ok := timesPow10(digits, power)
	if !ok {
		return 0, 0
	}
	return signed(x, int(boolByte(text[0] == '-'))), end
}

func signed(x float64, sign int) float64 {
	return math.Float64frombits(math.Float64bits(x) | uint64(sign)<<63)
}

// scanDigits parses at most 19 digits, one at a time, as digits × 10^power. It stops before an exponent.
func scanDigits(text string, mark byte) (digits uint64, power, end int) {
	start := 0
	if text != "" && (text[0] == '-' || text[0] == '+') {
		start = 1
	}
	point := -1
	for end = start; end < len(text) && end < start+22; end++ {
		if c := text[end]; c-'0' <= 9 {
			digits = 10*digits + uint64(c-'0')
		} else if c == mark && mark != 0 && point < 0 {
			point = end
		} else {
			break
		}
	}
	count := end - start
	if point >= 0 {
		count, power = count-1, point+1-end
	}
	if count == 0 || count > 19 && (count > 20 || text[start] != '0') {
		return 0, 0, 0
	}
	return digits, power, end
}

// scanExponent adds the exponent that starts at text[at] to power and returns its end, or at if there is none.
func scanExponent(text string, at, power int) (sum, end int) {
	start := at + 1
	if start < len(text) && (text[start] == '-' || text[start] == '+') {
		start++
	}
	e := 0
	for end = start; end < len(text) && end < start+4 && text[end]-'0' <= 9; end++ {
		e = 10*e + int(text[end]-'0')
	}
	switch {
	case end == start:
		return power, at
	case text[at+1] == '-':
		e = -e
	}
	return power + e, end
}

// SWAR (SIMD within a register): eight characters in a uint64.

// lookahead is the number of bytes that the fast path of ScanFloat reads.
const lookahead = 26

// load8 returns the first eight characters of text, little-endian, with digits mapped to 0 to 9 and others to more.
func load8(text string) uint64 {
	_ = text[7]
	b := uint64(text[0]) | uint64(text[1])<<8 | uint64(text[2])<<16 | uint64(text[3])<<24 |
		uint64(text[4])<<32 | uint64(text[5])<<40 | uint64(text[6])<<48 | uint64(text[7])<<56
	return b ^ 0x3030303030303030
}

// nonDigits sets the high bit of each byte that is not a digit. Bytes after the first such may be wrong.
func nonDigits(b uint64) uint64 { return (b + 0x7676767676767676 | b) & 0x8080808080808080 }

// firstSet returns the index of the first marked byte, or 8 if there is none.
func firstSet(marks uint64) int { return bits.TrailingZeros64(marks) / 8 }

// digitsValue returns the value of the first n digits of b by combining pairs, then fours, then all eight.
func digitsValue(b uint64, n int) uint64 {
	b <<= 64 - 8*n // pads with leading zeros
	b = b * (10<<8 + 1) >> 8 & 0x00ff00ff00ff00ff
	b = b * (100<<16 + 1) >> 16 & 0x0000ffff0000ffff
	return b * (10000<<32 + 1) >> 32
}

// ParseFloat is strconv.ParseFloat without Go's own syntax, so that the label 11_2 and the code 0x1F are not numbers.
func ParseFloat(s string) (float64, error) {
	if strings.ContainsAny(s, "_xX") {
		return 0, strconv.ErrSyntax
	}
	return strconv.ParseFloat(s, 64)
}
