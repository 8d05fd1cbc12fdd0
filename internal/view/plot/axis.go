package plot

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// small is the font size of axis labels.
const small = 11.0

// axis maps data values to pixels.
type axis struct {
	low, high float64  // data limits
	from, to  float64  // pixel positions of the limits
	names     []string // labels of the categories 0, 1, …; nil for a numeric axis
	days      bool     // values are days since 1970
}

// axisOf returns an axis that covers all finite values, with some padding.
func axisOf(from, to float64, columns ...[]float64) axis {
	low, high := finiteRange(columns...)
	room := 0.03 * (high - low)
	if !(room > 1e-12*math.Abs(low)) {
		room = max(0.5, 0.03*math.Abs(low))
	}
	return axis{low: low - room, high: high + room, from: from, to: to}
}

// finiteRange returns the smallest and largest finite value, or 0 and 1 if there is none.
func finiteRange(columns ...[]float64) (low, high float64) {
	low, high = math.Inf(1), math.Inf(-1)
	for _, x := range columns {
		for _, v := range x {
			if finite(v) {
				low, high = min(low, v), max(high, v)
			}
		}
	}
	if low > high {
		return 0, 1
	}
	return low, high
}

func finite(all ...float64) bool {
	return !slices.ContainsFunc(all, numeric.NotFinite)
}

// categoricalAxis returns an axis with a position for each name.
func categoricalAxis(from, to float64, names []string) axis {
	return axis{low: -0.5, high: float64(len(names)) - 0.5, from: from, to: to, names: names}
}

// at returns the pixel position of a value, clamped to the axis.
func (a axis) at(x float64) float64 {
	share := min(1, max(0, x/(a.high-a.low)-a.low/(a.high-a.low))) // written to avoid overflow
	return a.from + share*(a.to-a.from)
}

// tick is a labelled position on an axis.
type tick struct {
	at   float64
	text string
}

// xTicks returns ticks for a horizontal axis whose labels do not overlap.
func (a axis) xTicks(c *canvas.Canvas) []tick {
	room := math.Abs(a.to - a.from)
	if a.names != nil {
		return a.categoryTicks(c, room)
	}
	return a.densestTicks(func(all []tick) bool {
		need := 0.0
		for _, t := range all {
			need = max(need, c.Measure(t.text, small)+small)
		}
		return need*float64(len(all)) <= room
	})
}

// yTicks returns ticks for a vertical axis.
func (a axis) yTicks(*canvas.Canvas) []tick {
	room := math.Abs(a.to - a.from)
	return a.densestTicks(func(all []tick) bool { return 1.9*canvas.LineHeight*float64(len(all)-1) <= room })
}

// densestTicks returns the densest ticks that fit, up to about eight. If not even two fit, it returns the coarsest.
func (a axis) densestTicks(fits func([]tick) bool) []tick {
	var last []tick
	ticks := a.numericTicks
	if a.days {
		ticks = a.dateTicks
	}
	for finer := range 40 {
		all := ticks(finer)
		if len(all) > 9 || len(last) >= 2 && !fits(all) {
			break
		}
		last = all
		if len(all) > 1 && !fits(all) {
			break
		}
	}
	return last
}

// numericTicks returns multiples of 5, 2 or 1 times a power of ten. A larger finer gives a smaller step.
func (a axis) numericTicks(finer int) (all []tick) {
	largest := int(math.Ceil(math.Log10(a.high - a.low)))
	power := largest - finer/3
	step := []float64{5, 2, 1}[finer%3] * math.Pow(10, float64(power))
	for k := math.Ceil(a.low / step); k*step <= a.high && len(all) < 20; k++ {
		x := k*step + 0 // adding 0 turns -0 into 0
		if power > 0 {
			x = math.Round(x)
		}
		all = append(all, tick{x, tickLabel(x, power, math.Max(math.Abs(a.low), math.Abs(a.high)))})
	}
	return all
}

// tickLabel formats a multiple of a power of ten, on an axis whose largest magnitude is given.
func tickLabel(x float64, power int, largest float64) string {
	if digits := max(0, -power); largest < 1e6 && digits <= 5 {
		return strings.Replace(strconv.FormatFloat(x, 'f', digits, 64), "-", "−", 1)
	}
	if x == 0 {
		return "0"
	}
	text := strconv.FormatFloat(x, 'e', max(0, int(math.Floor(math.Log10(math.Abs(x))+1e-9))-power), 64)
	mantissa, exponent, _ := strings.Cut(text, "e")
	if strings.Contains(mantissa, ".") {
		mantissa = strings.TrimRight(strings.TrimRight(mantissa, "0"), ".")
	}
	order, _ := strconv.Atoi(exponent)
	return strings.ReplaceAll(mantissa+"e"+strconv.Itoa(order), "-", "−")
}

// minLabel is the shortest length that category labels are truncated to. With less room, some are dropped.
const minLabel = 8

// categoryTicks returns as many category labels as fit.
func (a axis) categoryTicks(c *canvas.Canvas, room float64) (all []tick) {
	letter := c.Measure("n", small)
	longest := 0
	for _, name := range a.names {
		longest = max(longest, screen.Width(screen.Printable(name)))
	}
	letters := int(room / letter)
	each := min(longest, minLabel) + 1
	every := max(1, (len(a.names)*each+letters-1)/max(1, letters))
	for i, name := range screen.Names(a.names, max(minLabel, letters*every/max(1, len(a.names))-1)) {
		if i%every == 0 {
			all = append(all, tick{float64(i), name})
		}
	}
	return all
}
