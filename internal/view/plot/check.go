package plot

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/view/canvas"
)

// CheckData are observations with replicated data sets, which are indexed by data set and then by row.
type CheckData struct {
	Name      string
	Observed  []float64
	Predicted [][]float64
	Levels    []string  // labels of the categories 0, 1, …; nil for numbers
	Weights   []float64 // of the rows; nil means 1
	// Lower and Upper bound each censored observation. They are infinite at an open end, equal for an exact
	// observation, and nil without censoring.
	Lower, Upper []float64
	Entry        []float64 // the time from which on each censored row was observed; nil without delayed entry
}

// Subset returns the given rows.
func (k *CheckData) Subset(rows []int) CheckData {
	pick := func(x []float64) (out []float64) {
		for i := 0; i < len(rows) && x != nil; i++ {
			out = append(out, x[rows[i]])
		}
		return out
	}
	out := CheckData{
		Name: k.Name, Levels: k.Levels, Observed: pick(k.Observed), Weights: pick(k.Weights), Lower: pick(k.Lower), Upper: pick(k.Upper),
		Entry: pick(k.Entry),
	}
	for _, set := range k.Predicted {
		out.Predicted = append(out.Predicted, pick(set))
	}
	return out
}

// weighted returns the data with explicit weights, and without rows of weight 0.
func (k CheckData) weighted() *CheckData {
	if k.Weights == nil {
		k.Weights = slices.Repeat([]float64{1}, len(k.Observed))
	}
	var rows []int
	for row, w := range k.Weights {
		if w > 0 && (k.Lower == nil || k.Lower[row] <= k.Upper[row]) { // false for NaN
			rows = append(rows, row)
		}
	}
	if len(rows) < len(k.Weights) {
		k = k.Subset(rows)
	}
	return &k
}

// maxOverlays is how many replicated data sets a density overlay shows.
const maxOverlays = 50

// Check plots posterior predictive checks, a panel for each. The form depends on the data: a density overlay for
// continuous values, frequencies for a few integers, a binned calibration plot for binary data, and survival curves for
// censored data.
func Check(y string, all []CheckData, prob float64) canvas.Figure {
	heading := y
	if slices.ContainsFunc(all, func(k CheckData) bool {
		return slices.ContainsFunc(k.Weights, func(w float64) bool { return w != 0 && w != 1 })
	}) {
		heading += ", weighted"
	}
	return canvas.Figure{Title: "Predictive check of " + y, Draw: func(c *canvas.Canvas) {
		c.Text(0, canvas.LineHeight-2, c.Truncate(heading, canvas.FontSize, c.Width/2), canvas.Font{Bold: true})
		at := c.Width - rightEdge
		for _, word := range []struct {
			text string
			ink  canvas.Ink
		}{{"predicted", canvas.FirstSeries}, {"observed", canvas.Text}} {
			c.Text(at, canvas.LineHeight-2, word.text, canvas.Font{Ink: word.ink, Size: small, Anchor: canvas.End, Bold: true})
			at -= 1.08*c.Measure(word.text, small) + 16
		}
		height := 260.0
		if len(all) > 1 {
			height = 120
		}
		grid(c, len(all), min(3, max(1, len(all))), canvas.LineHeight+gap(c, 8), func(i int, left, right, top float64) float64 {
			if len(all) > 1 {
				top = title(c, left, top, right-left, all[i].Name)
			}
			k := all[i].weighted()
			k.Name = y // the title has the panel's name, and an axis gets the variable's
			return k.draw(c, left, right, top, panelHeight(c, height), prob)
		})
	}}
}

func (k *CheckData) draw(c *canvas.Canvas, left, right, top, height, prob float64) float64 {
	bottom := top + height + canvas.LineHeight + gap(c, apart)
	values, integers := k.distinctValues()
	if len(values) == 0 {
		return bottom
	}
	p := panel{x: axisOf(left+4, right-rightEdge, nil), y: unitAxis(c, top, top+height)}
	observed := pooled([][]float64{k.Observed})
	switch {
	case k.censored():
		return k.survival(c, p, left) + gap(c, apart)
	case k.Levels == nil && integers && slices.Equal(values, []float64{0, 1}):
		return k.calibration(c, p, left, prob) + gap(c, apart)
	case integers && len(values) > 1 || k.Levels != nil:
		k.frequencies(c, p, left, values, prob)
	case len(observed) < fewRows:
		k.rows(c, p, left, prob)
	default:
		k.densities(c, p, observed, sampleOf(k.Predicted, rangeSample))
	}
	return bottom
}

// rangeSample is how many replicated values determine the range of a density overlay, at most.
const rangeSample = 1 << 18

// distinctValues returns the finite values of the data and the replicates in ascending order, and whether they are a few
// integers. If they are not, and are not categories either, it returns only some.
func (k *CheckData) distinctValues() (values []float64, integers bool) {
	integers = true
	for _, set := range append([][]float64{k.Observed}, k.Predicted...) {
		for _, x := range set {
			i, found := slices.BinarySearch(values, x)
			if found || !finite(x) {
				continue
			}
			values = slices.Insert(values, i, x)
			if integers = integers && x == math.Round(x) && len(values) <= maxBars; !integers && k.Levels == nil {
				return values, false
			}
		}
	}
	return values, integers
}

// fewRows is the number of rows below which a density estimate is uninformative.
const fewRows = 20

// rows draws each observation with its predictive interval.
func (k *CheckData) rows(c *canvas.Canvas, p panel, left, prob float64) {
	var places []float64
	var rows []Interval
	all := slices.Clone(k.Observed)
	for i, y := range k.Observed {
		var drawn []float64
		for _, set := range k.Predicted {
			drawn = append(drawn, set[i])
		}
		sorted := pooled([][]float64{drawn})
		row := Interval{Low: numeric.Quantile(sorted, (1-prob)/2), Middle: numeric.Quantile(sorted, 0.5), High: numeric.Quantile(sorted, (1+prob)/2), Observed: y}
		places, rows, all = append(places, float64(i)), append(rows, row), append(all, row.Low, row.High)
	}
	p.y = axisOf(p.y.from, p.y.to, all)
	p.x = axisOf(left+yLabelWidth(c, p.y), p.x.to, []float64{-0.5, float64(len(places)) - 0.5})
	p.drawXAxis(c)
	p.drawYAxis(c)
	p.against(c, places, rows)
}

// densities draws the density of the data over those of the replicates.
func (k *CheckData) densities(c *canvas.Canvas, p panel, observed, predicted []float64) {
	low, high := bulk(predicted, 0.2)
	if len(observed) > 0 {
		low2, high2 := bulk(observed, 1)
		low, high = min(low, low2), max(high, high2)
	}
	p.x = axisOf(p.x.from, p.x.to, []float64{low, high})
	p.drawXAxis(c)
	var curves []curve
	for i, set := range k.Predicted {
		if i < maxOverlays {
			curves = append(curves, k.density(set, low, high))
		}
	}
	curves = append(curves, k.density(k.Observed, low, high))
	p.y.high = 1e-300
	for _, d := range curves {
		_, most := finiteRange(d.y)
		p.y.high = max(p.y.high, 1.05*most)
	}
	for i, d := range curves {
		line := make([]canvas.Point, len(d.x))
		for j := range line {
			line[j] = p.point(d.x[j], d.y[j])
		}
		if i < len(curves)-1 {
			c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 0.8, Alpha: 0.3}, line)
		} else if len(observed) > 0 {
			c.Path(canvas.Style{Ink: canvas.Text, Width: 2}, line)
		}
	}
}

// density returns the weighted kernel density estimate of a data set.
func (k *CheckData) density(set []float64, low, high float64) curve {
	values, weights, total := make([]float64, 0, len(set)), make([]float64, 0, len(set)), 0.0
	for row, y := range set {
		if finite(y) {
			values, weights, total = append(values, y), append(weights, k.Weights[row]), total+k.Weights[row]
		}
	}
	for i := range weights {
		weights[i] *= float64(len(weights)) / total
	}
	return weightedDensity(values, weights, low, high)
}

// frequencies draws the observed and predicted frequency of each value.
func (k *CheckData) frequencies(c *canvas.Canvas, p panel, left float64, values []float64, prob float64) {
	observed := k.countsIn(k.Observed)
	sets := make([]map[float64]float64, len(k.Predicted))
	for i, set := range k.Predicted {
		sets[i] = k.countsIn(set)
	}
	var rows []Interval
	all := []float64{0}
	for _, v := range values {
		var counts []float64
		for _, set := range sets {
			counts = append(counts, set[v])
		}
		slices.Sort(counts)
		row := Interval{Low: numeric.Quantile(counts, (1-prob)/2), Middle: numeric.Quantile(counts, 0.5), High: numeric.Quantile(counts, (1+prob)/2), Observed: observed[v]}
		rows, all = append(rows, row), append(all, row.High, row.Observed)
	}
	p.y = axisOf(p.y.from, p.y.to, all)
	p.y.low = 0
	p.x = XAxis{Groups: k.Levels}.axis(left+yLabelWidth(c, p.y), p.x.to, []float64{values[0] - 0.4, values[len(values)-1] + 0.4})
	p.drawXAxis(c)
	p.drawYAxis(c)
	p.against(c, values, rows)
}

// against draws predictive intervals with the observed values.
func (p panel) against(c *canvas.Canvas, places []float64, rows []Interval) {
	s := Series{X: places, Points: rows}
	s.lines(c, p, canvas.FirstSeries, 0)
	var rings []canvas.Point
	for i, r := range rows {
		if finite(r.Observed) {
			rings = append(rings, p.point(places[i], r.Observed))
		}
	}
	if len(rings) > 0 {
		c.Rings(canvas.Style{Ink: canvas.Text, Width: 1.5}, 4, rings...)
	}
}

// countsIn returns the total weight of each value in a data set.
func (k *CheckData) countsIn(set []float64) map[float64]float64 {
	out := map[float64]float64{}
	for row, v := range set {
		out[v] += k.Weights[row]
	}
	return out
}

// calibrationBins is the number of equal-sized bins of a calibration plot.
const calibrationBins = 10

// calibration plots the observed proportion of ones against the predicted one. For a calibrated model the points lie
// within the intervals.
func (k *CheckData) calibration(c *canvas.Canvas, p panel, left, prob float64) float64 {
	rows := make([]int, 0, len(k.Observed))
	expected := make([]float64, len(k.Observed))
	for row, y := range k.Observed {
		for _, set := range k.Predicted {
			expected[row] += set[row] / float64(len(k.Predicted))
		}
		if finite(y) {
			rows = append(rows, row)
		}
	}
	slices.SortStableFunc(rows, func(a, b int) int { return cmp.Compare(expected[a], expected[b]) })
	var places []float64
	var intervals []Interval
	bins := max(1, min(calibrationBins, len(rows)/10))
	for i := range bins {
		bin := rows[i*len(rows)/bins : (i+1)*len(rows)/bins]
		if len(bin) == 0 {
			continue
		}
		mean := func(of []float64) float64 { return k.mean(of, bin) }
		var drawn []float64
		for _, set := range k.Predicted {
			drawn = append(drawn, mean(set))
		}
		slices.Sort(drawn)
		places = append(places, mean(expected))
		intervals = append(intervals, Interval{Low: numeric.Quantile(drawn, (1-prob)/2), Middle: numeric.Quantile(drawn, 0.5), High: numeric.Quantile(drawn, (1+prob)/2), Observed: mean(k.Observed)})
	}
	p.y = axisOf(p.y.from, p.y.to, []float64{0, 1})
	p.x = axisOf(left+yLabelWidth(c, p.y), p.x.to, []float64{0, 1})
	p.drawXAxis(c)
	p.drawYAxis(c)
	c.Path(canvas.Style{Ink: canvas.Muted, Width: 1, Dashed: true}, []canvas.Point{p.point(0, 0), p.point(1, 1)})
	p.against(c, places, intervals)
	c.Text((p.left()+p.right())/2, p.bottom()+2*canvas.LineHeight, "predicted probability of 1 (x) and observed proportion (y)", canvas.Font{Ink: canvas.Muted, Size: small, Anchor: canvas.Middle})
	return p.bottom() + 2*canvas.LineHeight + gap(c, 4)
}

// mean returns the weighted mean of some rows of a data set.
func (k *CheckData) mean(set []float64, rows []int) float64 {
	sum, total := 0.0, 0.0
	for _, row := range rows {
		sum, total = sum+k.Weights[row]*set[row], total+k.Weights[row]
	}
	return sum / total
}
