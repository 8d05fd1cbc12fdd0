package check

import (
	"strings"
	"testing"
)

func TestChoice(t *testing.T) {
	for _, test := range []struct {
		reach   int
		seconds float64
		want    string // the end
	}{
		{54, 0.07, "nuts a few dozen"},
		{54, 2, "; 4000 draws would take 2.2 hours, and --kernel hmcecs approximates them in minutes"},
		{2001, 2, ": use nuts"},
	} {
		if got := recommendKernel(1_000_000, test.reach, test.seconds, 4000, true); !strings.HasSuffix(got, test.want) {
			t.Errorf("%d numbers, %v s: %s, want %s", test.reach, test.seconds, got, test.want)
		}
	}
}
