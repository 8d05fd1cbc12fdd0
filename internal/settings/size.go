package settings

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Set is Settings.Set, and also takes memory, whose value is as for ParseSize.
func (r *Run) Set(name string, value any) (err error) {
	if name != "memory" {
		return r.Settings.Set(name, value)
	}
	if r.Memory, err = ParseSize(fmt.Sprint(value)); err != nil {
		return fmt.Errorf("the setting memory is %v: %w", value, err)
	}
	return nil
}

// ParseSize returns the bytes of a size of at least 1 MB, such as 500MB or 4GiB.
func ParseSize(text string) (int64, error) {
	number, unit := strings.ToUpper(strings.TrimSpace(text)), int64(1)
	for i, letter := range "KMGT" {
		for _, end := range []struct {
			text string
			of   int64
		}{{string(letter) + "IB", 1024}, {string(letter) + "B", 1000}, {string(letter), 1000}} {
			if rest, ok := strings.CutSuffix(number, end.text); ok && unit == 1 {
				number = rest
				for range i + 1 {
					unit *= end.of
				}
			}
		}
	}
	x, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(number, "B")), 64)
	if err != nil || !(x*float64(unit) >= 1e6) || x*float64(unit) > 1<<60 {
		return 0, errors.New("want a size of at least 1 MB, like 500MB or 4GB")
	}
	return int64(x * float64(unit)), nil
}
