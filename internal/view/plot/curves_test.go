package plot

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// TestCurvesDoNotRepeatColours checks that each series has a label, in a colour that is unique within its panel.
func TestCurvesDoNotRepeatColours(t *testing.T) {
	label, colour := regexp.MustCompile(`<text[^>]*>level \d+<`), regexp.MustCompile(`#[0-9a-f]{6}`)
	for levels, want := range map[int]int{6: 1, 7: 2, 13: 3} {
		all := make([]Series, levels)
		for i := range all {
			p := Interval{Low: float64(i), Middle: float64(i + 1), High: float64(i + 2), Observed: math.NaN()}
			all[i] = Series{Name: fmt.Sprint("level ", i), X: []float64{0, 1}, Points: []Interval{p, p}}
		}
		panels := strings.Split(Curves(XAxis{Name: "age"}, "y", all).SVG(0, canvas.Light), ">age</text>")
		labelled := 0
		for _, panel := range panels {
			colours := map[string]bool{}
			for _, text := range label.FindAllString(panel, -1) {
				colours[colour.FindString(text)] = true
			}
			labelled += len(colours)
		}
		if len(panels)-1 != want || labelled != levels {
			t.Errorf("%d levels: %d panels with %d distinct labels, want %d panels", levels, len(panels)-1, labelled, want)
		}
	}
}
