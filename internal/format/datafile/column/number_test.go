package column

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// anyNumber returns a number as people and programs write it, of up to 22 digits.
func anyNumber(rng *rand.Rand) string {
	if rng.IntN(4) == 0 {
		return strconv.FormatFloat(rng.NormFloat64()*math.Pow10(rng.IntN(30)-15), "gef"[rng.IntN(3)], -1, 64)
	}
	digits := strconv.FormatUint(rng.Uint64()>>rng.IntN(64), 10)
	point := rng.IntN(len(digits) + 1)
	if rng.IntN(4) > 0 {
		digits = digits[:point] + "." + strings.Repeat("0", rng.IntN(4)*rng.IntN(2)) + digits[point:]
	}
	s := []string{"", "-", "+"}[rng.IntN(3)] + digits
	if rng.IntN(3) == 0 {
		s += []string{"e", "E", "e-", "e+", "e-0"}[rng.IntN(5)] + strconv.Itoa(rng.IntN(30))
	}
	return s
}

// hard has numbers halfway between two doubles, or as close as 19 digits allow, and their neighbours.
func hard(rng *rand.Rand) string {
	x := math.Float64frombits(uint64(1023+rng.IntN(120)-60)<<52 | rng.Uint64()>>12)
	s := strconv.FormatFloat((x+math.Nextafter(x, math.Inf(1)))/2, 'e', 18, 64)
	if m := uint64(1)<<53 + rng.Uint64()>>11; rng.IntN(2) == 0 {
		s = strconv.FormatUint(2*m+1, 10) // 54 bits and a half
	}
	last := s[len(s)-1]
	return s[:len(s)-1] + string(rune('0'+(int(last-'0')+rng.IntN(3)+9)%10))
}

func TestNumbersAreThoseOfStrconv(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	quick := 0
	const count = 400_000
	for i := range count {
		s := anyNumber(rng)
		if i%4 == 0 {
			s = hard(rng)
		}
		text := s + []string{"", ",", ",1.5", ",0.12345678901234567890123", "\n-1234567890.1234567890"}[rng.IntN(5)]
		want, wantErr := strconv.ParseFloat(s, 64)
		if x, end := ScanFloat(text, '.'); end > 0 {
			quick++
			if wantErr != nil || end != len(s) || math.Float64bits(x) != math.Float64bits(want) {
				t.Fatalf("%q is %v up to %d, want %v (%v)", text, x, end, want, wantErr)
			}
		}
		n, err := strconv.ParseInt(s, 10, 64)
		if x, end := ScanInt(text); end == len(s) && (err != nil || x != n) || end != len(s) && err == nil && n > math.MinInt64 {
			t.Fatalf("%q is %v up to %d, want %v (%v)", text, x, end, n, err)
		}
	}
	if quick < count*9/10 {
		t.Errorf("package strconv is for %d of %d", count-quick, count)
	}
}

func TestWhatIsNoNumber(t *testing.T) {
	for _, s := range []string{"", "-", "+", ".", "+.", "-.", "x", "-x1", "--1", "e5", ".e5", "NA", "\x00", "12345678901234567890", "123456789.0123456789012"} {
		for _, more := range []string{"", ",", ",0.1234567890123456789012345678901234567890"} {
			if x, end := ScanFloat(s+more, '.'); end != 0 {
				t.Errorf("%q is the number %v", s+more, x)
			}
		}
	}
	for _, s := range []string{"1.5", "1e5", "1x", "1 ", "1.", "1\x00", "1e", "1e+", "12345678901234567890", "9223372036854775808"} {
		if x, end := ScanInt(s); end == len(s) {
			t.Errorf("%q is the integer %v", s, x)
		}
	}
}

func BenchmarkFloatIn(b *testing.B) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, digits := range []int{-1, 3} {
		text := make([]string, 1<<12)
		for i := range text {
			text[i] = strconv.FormatFloat(rng.NormFloat64(), 'f', digits, 64) + ",0.1234567890123456789012345"
		}
		b.Run(strconv.Itoa(digits), func(b *testing.B) {
			for i := range b.N {
				if _, end := ScanFloat(text[i%len(text)], '.'); end == 0 {
					b.Fatal(text[i%len(text)])
				}
			}
		})
	}
}
