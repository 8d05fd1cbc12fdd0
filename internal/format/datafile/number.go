package datafile

import (
	"math"
	"math/bits"
)

// integerIn reads an integer that text begins with, and returns where it ends; 0 if that takes package strconv.
func integerIn(text string) (x int64, end int) {
	if len(text) < ahead {
		return slowInteger(text)
	}
	sign := int(boolByte(text[0] == '-'))
	rest := text[sign:]
	if len(rest) < ahead-1 { // never, but so the compiler knows it
		return 0, 0
	}
	a := load(rest)
	n := first(others(a))
	x = int64(value(a, n))
	if n == 8 {
		b := load(rest[8:])
		m := first(others(b))
		if m == 8 {
			return slowInteger(text)
		}
		x = x*int64(powers[m&15]) + int64(value(b, m))
		n += m
	}
	if n == 0 {
		return slowInteger(text)
	}
	return (x ^ -int64(sign)) + int64(sign), sign + n
}

func slowInteger(text string) (int64, int) {
	digits, _, end := oneByOne(text, 0)
	switch {
	case digits > math.MaxInt64:
		return 0, 0
	case end > 0 && text[0] == '-':
		return -int64(digits), end
	}
	return int64(digits), end
}

// floatIn reads a number that text begins with, correctly rounded, and returns where it ends; 0 if that takes package strconv. Of a number
// with a mark among its first eight characters and at most 19 digits it takes eight at a time, with few branches: a processor can't foresee
// where a number ends.
func floatIn(text string, mark byte) (x float64, end int) {
	if len(text) < ahead {
		return slowFloat(text, mark)
	}
	sign := int(boolByte(text[0] == '-'))
	rest := text[sign:]
	if len(rest) < ahead-1 { // never, but so the compiler knows it
		return 0, 0
	}
	a := load(rest)
	at := others(a)
	if at == 0 {
		return slowFloat(text, mark)
	}
	at &= -at // the first that is no digit
	whole := first(at)
	if (a^uint64(mark^'0')*0x0101010101010101)&(at<<1-at>>7) != 0 {
		if end = sign + whole; whole == 0 || text[end]|0x20 == 'e' {
			return slowFloat(text, mark)
		}
		return signed(float64(int64(value(a, whole))), sign), end
	}
	below := at>>7 - 1
	a = a&below | load(rest[1:])&^below // as if there were no mark
	if stop := others(a); stop != 0 {
		n := first(stop)
		if end = sign + n + 1; n == 0 || text[end]|0x20 == 'e' {
			return slowFloat(text, mark)
		}
		return signed(float64(int64(value(a, n)))/tens[(n-whole)&15], sign), end
	}
	digits, n := value(a, 8), 8
	if b := load(rest[9:]); others(b) != 0 {
		n = first(others(b))
		digits = digits*powers[n&15] + value(b, n)
	} else {
		c := load(rest[17:])
		m := first(others(c))
		if m > 3 {
			return slowFloat(text, mark)
		}
		digits = (digits*1e8+value(b, 8))*powers[m&15] + value(c, m)
		n += m
	}
	end = sign + 9 + n
	power := whole - 8 - n
	if text[end]|0x20 != 'e' {
		if x, ok := rounded(digits, &fives[(power+mostPower)&127]); ok {
			return signed(x, sign), end
		}
	}
	return inFull(text, digits, power, end)
}

func slowFloat(text string, mark byte) (float64, int) {
	digits, power, end := oneByOne(text, mark)
	if end == 0 {
		return 0, 0
	}
	return inFull(text, digits, power, end)
}

// inFull returns the number whose digits text has up to end, with its exponent and its sign, and where it ends; 0 if that takes package strconv.
func inFull(text string, digits uint64, power, end int) (float64, int) {
	if end < len(text) && text[end]|0x20 == 'e' {
		power, end = exponent(text, end, power)
	}
	x, ok := scaled(digits, power)
	if !ok {
		return 0, 0
	}
	return signed(x, int(boolByte(text[0] == '-'))), end
}

func signed(x float64, sign int) float64 {
	return math.Float64frombits(math.Float64bits(x) | uint64(sign)<<63)
}

// oneByOne reads a number of at most 19 digits: digits times 10^power. Its exponent is left.
func oneByOne(text string, mark byte) (digits uint64, power, end int) {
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

// exponent adds the exponent that begins at an e to power, and returns where it ends: there if it is none.
func exponent(text string, at, power int) (sum, end int) {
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

// Eight characters at a time.

// ahead is how many bytes floatIn looks at, if that is the fast way.
const ahead = 26

// load returns the eight characters that text begins with, the first one lowest, as digits: 0 to 9, and more for other characters.
func load(text string) uint64 {
	_ = text[7]
	b := uint64(text[0]) | uint64(text[1])<<8 | uint64(text[2])<<16 | uint64(text[3])<<24 |
		uint64(text[4])<<32 | uint64(text[5])<<40 | uint64(text[6])<<48 | uint64(text[7])<<56
	return b ^ 0x3030303030303030
}

// others marks the characters that are no digits in their highest bits. Those behind the first may be wrong.
func others(b uint64) uint64 { return (b + 0x7676767676767676 | b) & 0x8080808080808080 }

// first returns the number of characters below the first mark, 8 without any.
func first(marks uint64) int { return bits.TrailingZeros64(marks) / 8 }

// value returns the number that the first n digits of b are: pairs of them are joined, then fours, then all eight.
func value(b uint64, n int) uint64 {
	b <<= 64 - 8*n // zeros come first
	b = b * (10<<8 + 1) >> 8 & 0x00ff00ff00ff00ff
	b = b * (100<<16 + 1) >> 16 & 0x0000ffff0000ffff
	return b * (10000<<32 + 1) >> 32
}
