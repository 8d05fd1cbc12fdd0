package datafile

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// addDecimal appends a number whose integer is given in little-endian two's complement, and which 10^scale divides. An error goes on after the name of its
// row.
func (c *Column) addDecimal(b []byte, scale int) error {
	x, short := integerOf(b)
	switch {
	case len(b) == 0:
		return errors.New("holds a number without digits")
	case c.I64 == nil && short:
		c.F64 = append(c.F64, pointed(x, scale))
	case c.I64 == nil:
		c.F64 = append(c.F64, parsed(long(b).String(), scale))
	case short:
		c.I64 = append(c.I64, x)
	default:
		return fmt.Errorf("holds %v: integers beyond 64 bits can't be read", long(b))
	}
	return nil
}

// integerOf returns an integer in little-endian two's complement; ok is false where it has more than 64 bits.
func integerOf(b []byte) (x int64, ok bool) {
	for i := len(b) - 1; i >= 0; i-- {
		if i == len(b)-1 {
			x = int64(int8(b[i]))
			continue
		}
		if x<<8>>8 != x {
			return 0, false
		}
		x = x<<8 | int64(b[i])
	}
	return x, true
}

// long is integerOf for integers of any length.
func long(b []byte) *big.Int {
	b = slices.Clone(b)
	slices.Reverse(b)
	x := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0] >= 0x80 {
		x.Sub(x, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return x
}

// pointed returns x/10^scale, correctly rounded.
func pointed(x int64, scale int) float64 {
	digits := uint64(x)
	if x < 0 {
		digits = -digits
	}
	out, ok := scaled(digits, -scale)
	if !ok {
		out = parsed(strconv.FormatUint(digits, 10), scale)
	}
	if x < 0 {
		return -out
	}
	return out
}

// parsed is pointed for an integer as text: ±Inf where that is beyond what 64 bits can hold.
func parsed(integer string, scale int) float64 {
	out, _ := strconv.ParseFloat(integer+"e"+strconv.Itoa(-scale), 64) // an error says only that it is beyond
	return out
}

// withoutThousands leaves the marks for thousands out of a number, 1,234,567.8. other is true where they stand elsewhere: then it is none.
func withoutThousands(s string, mark byte) (number string, other bool) {
	whole := strings.TrimLeft(s, "+-")
	end := strings.IndexFunc(whole, func(r rune) bool { return (r < '0' || r > '9') && r != rune(mark) })
	if end < 0 {
		end = len(whole)
	}
	groups := strings.Split(whole[:end], string(mark))
	for i, g := range groups {
		if len(g) != 3 && (i > 0 || len(g) == 0 || len(g) > 3) {
			return s, true
		}
	}
	return s[:len(s)-len(whole)] + strings.Join(groups, "") + whole[end:], false
}

// withBothMarks returns a number without its marks for thousands where it has both, as 1,552.1 or 1.552,1: the last one is the decimal mark.
func withBothMarks(s string) string {
	comma, point := strings.LastIndexByte(s, ','), strings.LastIndexByte(s, '.')
	if comma < 0 || point < 0 {
		return s
	}
	mark := byte(',')
	if comma > point {
		mark = '.'
	}
	if number, other := withoutThousands(s, mark); !other {
		return number
	}
	return s
}

// powers are 10^n, and tens as doubles, all exact.
var (
	powers = [16]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8}
	tens   = [23]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22}
)

// scaled returns digits times 10^power, correctly rounded; ok is false where that takes package strconv.
func scaled(digits uint64, power int) (x float64, ok bool) {
	if digits < 1e15 && uint(power+22) <= 44 { // exact too, so that one operation rounds (Clinger 1990)
		if power < 0 {
			return float64(int64(digits)) / tens[-power], true
		}
		return float64(int64(digits)) * tens[power], true
	}
	k := uint(power + mostPower)
	if k >= uint(len(fives)) {
		return 0, false
	}
	if x, ok := rounded(digits, &fives[k]); ok {
		return x, true
	}
	return divided(digits, -power)
}

// rounded returns digits times a power of 10; ok is false where that may be wrong in the last bit.
func rounded(digits uint64, by *scale) (x float64, ok bool) {
	shift := bits.LeadingZeros64(digits)
	q, _ := bits.Mul64(digits<<shift, by.five)
	// The product has 63 bits or 64 and is less than 2 more than q. That can't change how it rounds to 53, if q is near none of the middles
	// between two doubles.
	x = math.Float64frombits(math.Float64bits(float64(int64(q>>1|1))) + uint64(by.exponent-shift)<<52)
	return x, q&0x1ff-1 <= 508
}

// divided returns digits/10^n, correctly rounded, for n from 0 to 27.
func divided(digits uint64, n int) (x float64, ok bool) {
	if digits == 0 || n < 0 || n > 27 {
		return 0, false
	}
	five := uint64(1)
	for range n {
		five *= 5
	}
	// The quotient has 63 bits or 64, of which the last one says that there are more: enough to round to 53.
	a, b := bits.LeadingZeros64(digits), bits.LeadingZeros64(five)
	q, rest := bits.Div64(digits<<a>>1, digits<<a<<63, five<<b)
	if rest != 0 {
		q |= 1
	}
	return float64(q) * math.Float64frombits(uint64(1023+b-a-n-63)<<52), true
}

// mostPower is the largest power of 10 that fives has; they begin with its inverse.
const mostPower = 64

// scale is a power of 10: the first 64 bits of that of 5, and the exponent of 2 that goes with them.
type scale struct {
	five     uint64
	exponent int
}

var fives = func() (p [2*mostPower + 1]scale) {
	five := big.NewInt(1)
	for n := range mostPower + 1 {
		long := five.BitLen()
		up, down := &p[mostPower+n], &p[mostPower-n]
		down.five = new(big.Int).Div(new(big.Int).Lsh(big.NewInt(1), uint(63+long)), five).Uint64()
		down.exponent = 2 - long - n
		up.five = new(big.Int).Rsh(new(big.Int).Lsh(five, 64), uint(long)).Uint64()
		up.exponent = 1 + long + n
		five.Mul(five, big.NewInt(5))
	}
	return p
}()
