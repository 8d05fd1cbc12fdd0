package pythonenv

import (
	"slices"
	"strconv"
	"strings"
)

// IsOlder compares two versions by their leading numbers, so that 0.11.2.dev1 counts as 0.11.2.
func IsOlder(a, b string) bool {
	numbers := func(version string) (out []int) {
		for part := range strings.SplitSeq(version, ".") {
			digits := len(part) - len(strings.TrimLeft(part, "0123456789"))
			n, err := strconv.Atoi(part[:digits])
			if err != nil {
				break
			}
			out = append(out, n)
		}
		return out
	}
	return slices.Compare(numbers(a), numbers(b)) < 0
}
