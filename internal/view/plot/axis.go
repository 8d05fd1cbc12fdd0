package plot

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/text/screen"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// small is the size of the letters of axes.
const small = 11.0

// axis maps numbers to pixels.
type axis struct {
	low, high float64  // at the ends
	from, to  float64  // pixels of the ends
	names     []string // of the places 0, 1, …; nil for numbers
	days      bool     // numbers are days since 1970
}

// axisOf returns an axis that has all finite numbers, with a little room.
func axisOf(from, to float64, columns ...[]float64) axis {
	low, high := ends(columns...)
	room := 0.03 * (high - low)
	if !(room > 1e-12*math.Abs(low)) {
		room = max(0.5, 0.03*math.Abs(low))
	}
	return axis{low: low - room, high: high + room, from: from, to: to}
}

// ends returns the least and the largest finite number, 0 and 1 without any.
func ends(columns ...[]float64) (low, high float64) {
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
	return !slices.ContainsFunc(all, func(x float64) bool { return math.IsNaN(x) || math.IsInf(x, 0) })
}

// named returns an axis with a place for each name.
func named(from, to float64, names []string) axis {
	return axis{low: -0.5, high: float64(len(names)) - 0.5, from: from, to: to, names: names}
}

// at returns the place of a number: of one beyond the axis its end.
func (a axis) at(x float64) float64 {
	share := min(1, max(0, x/(a.high-a.low)-a.low/(a.high-a.low))) // such that nothing overflows
	return a.from + share*(a.to-a.from)
}

// tick is a place of an axis that is named.
type tick struct {
	at   float64
	text string
}

// across returns the ticks of an axis from left to right, whose texts have room beside one another.
func (a axis) across(c *canvas.Canvas) []tick {
	room := math.Abs(a.to - a.from)
	if a.names != nil {
		return a.places(c, room)
	}
	return a.fitting(func(all []tick) bool {
		need := 0.0
		for _, t := range all {
			need = max(need, c.Measure(t.text, small)+small)
		}
		return need*float64(len(all)) <= room
	})
}

// up returns the ticks of an axis from below.
func (a axis) up(*canvas.Canvas) []tick {
	room := math.Abs(a.to - a.from)
	return a.fitting(func(all []tick) bool { return 1.9*canvas.Line*float64(len(all)-1) <= room })
}

// fitting returns the most ticks that have room, up to some eight; without room for two, as many as there are with the longest steps.
func (a axis) fitting(fits func([]tick) bool) []tick {
	var last []tick
	ticks := a.numbers
	if a.days {
		ticks = a.dates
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

// numbers returns multiples of a round number: 5, 2 or 1 times a power of ten, the finer the smaller.
func (a axis) numbers(finer int) (all []tick) {
	largest := int(math.Ceil(math.Log10(a.high - a.low)))
	power := largest - finer/3
	step := []float64{5, 2, 1}[finer%3] * math.Pow(10, float64(power))
	for k := math.Ceil(a.low / step); k*step <= a.high && len(all) < 20; k++ {
		x := k*step + 0 // not -0
		if power > 0 {
			x = math.Round(x)
		}
		all = append(all, tick{x, number(x, power, math.Max(math.Abs(a.low), math.Abs(a.high)))})
	}
	return all
}

// number writes a multiple of a power of ten, on an axis whose largest number is known.
func number(x float64, power int, largest float64) string {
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

// shortest is to how many letters a name on an axis is cut at most: where there is less room, some have none.
const shortest = 8

// places returns where an axis of names has them, as far as they have room.
func (a axis) places(c *canvas.Canvas, room float64) (all []tick) {
	letter := c.Measure("n", small)
	longest := 0
	for _, name := range a.names {
		longest = max(longest, screen.Width(screen.Printable(name)))
	}
	letters := int(room / letter)
	each := min(longest, shortest) + 1
	every := max(1, (len(a.names)*each+letters-1)/max(1, letters))
	for i, name := range screen.Names(a.names, max(shortest, letters*every/max(1, len(a.names))-1)) {
		if i%every == 0 {
			all = append(all, tick{float64(i), name})
		}
	}
	return all
}
