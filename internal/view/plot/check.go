package plot

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// Checked are numbers that were observed, with data sets that a model predicts in their place: data sets × rows.
type Checked struct {
	Name      string
	Observed  []float64
	Predicted [][]float64
	Values    []string  // what 0, 1, … are called; nil for numbers
	Weights   []float64 // of the rows; nil: all are 1
	// Lower and Upper are the ends of the interval that each observation stands for, infinite where it is open and equal
	// where it is not censored. They are nil without censoring.
	Lower, Upper []float64
}

// Of returns the check of some rows.
func (k *Checked) Of(rows []int) Checked {
	pick := func(x []float64) (out []float64) {
		for i := 0; i < len(rows) && x != nil; i++ {
			out = append(out, x[rows[i]])
		}
		return out
	}
	out := Checked{
		Name: k.Name, Values: k.Values, Observed: pick(k.Observed), Weights: pick(k.Weights), Lower: pick(k.Lower), Upper: pick(k.Upper),
	}
	for _, set := range k.Predicted {
		out.Predicted = append(out.Predicted, pick(set))
	}
	return out
}

// counted returns the check with a weight for each row, and without the rows whose weight is 0.
func (k Checked) counted() *Checked {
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
		k = k.Of(rows)
	}
	return &k
}

// mostSets is of how many data sets a picture has the densities.
const mostSets = 50

// Check returns a picture of data over what a model predicts of them, a panel each. Of numbers it has densities, of a few whole numbers how often each occurs,
// and of zeros and ones their share among rows for which the model predicts about the same. Of censored data it has survival functions.
func Check(y string, all []Checked, prob float64) canvas.Picture {
	heading := y
	if slices.ContainsFunc(all, func(k Checked) bool {
		return slices.ContainsFunc(k.Weights, func(w float64) bool { return w != 0 && w != 1 })
	}) {
		heading += ", weighted"
	}
	return canvas.Picture{Name: "Data and predictions of " + y, Draw: func(c *canvas.Canvas) {
		c.Text(0, canvas.Line-2, c.Cut(heading, canvas.Letter, c.Width/2), canvas.Font{Bold: true})
		at := c.Width - rightEdge
		for _, word := range []struct {
			text string
			ink  canvas.Ink
		}{{"as predicted", canvas.First}, {"observed", canvas.Text}} {
			c.Text(at, canvas.Line-2, word.text, canvas.Font{Ink: word.ink, Size: small, Anchor: canvas.End, Bold: true})
			at -= 1.08*c.Measure(word.text, small) + 16
		}
		height := 260.0
		if len(all) > 1 {
			height = 120
		}
		grid(c, len(all), min(3, max(1, len(all))), canvas.Line+gap(c, 8), func(i int, left, right, top float64) float64 {
			if len(all) > 1 {
				top = title(c, left, top, right-left, all[i].Name)
			}
			return all[i].counted().draw(c, left, right, top, lower(c, height), prob)
		})
	}}
}

func (k *Checked) draw(c *canvas.Canvas, left, right, top, height, prob float64) float64 {
	observed, predicted := pooled([][]float64{k.Observed}), pooled(k.Predicted)
	both := pooled([][]float64{observed, predicted})
	bottom := top + height + canvas.Line + gap(c, apart)
	if len(both) == 0 {
		return bottom
	}
	p := panel{x: axisOf(left+4, right-rightEdge, nil), y: share(c, top, top+height)}
	counts := countsOf(both)
	switch {
	case k.censored():
		return k.survival(c, p, left) + gap(c, apart)
	case k.Values == nil && counts != nil && both[0] == 0 && both[len(both)-1] == 1 && len(counts) == 2:
		return k.shares(c, p, left, prob) + gap(c, apart)
	case counts != nil || k.Values != nil:
		k.frequencies(c, p, left, both, prob)
	case len(observed) < fewRows:
		k.rows(c, p, left, prob)
	default:
		k.densities(c, p, observed, predicted)
	}
	return bottom
}

// fewRows is of how many numbers there is no density that would say anything.
const fewRows = 20

// rows draws each number by itself, with what is predicted of it.
func (k *Checked) rows(c *canvas.Canvas, p panel, left, prob float64) {
	var places []float64
	var rows []Interval
	all := slices.Clone(k.Observed)
	for i, y := range k.Observed {
		var drawn []float64
		for _, set := range k.Predicted {
			drawn = append(drawn, set[i])
		}
		sorted := pooled([][]float64{drawn})
		row := Interval{Low: quantile(sorted, (1-prob)/2), Middle: quantile(sorted, 0.5), High: quantile(sorted, (1+prob)/2), Observed: y}
		places, rows, all = append(places, float64(i)), append(rows, row), append(all, row.Low, row.High)
	}
	p.y = axisOf(p.y.from, p.y.to, all)
	p.x = axisOf(left+numbersRoom(c, p.y), p.x.to, []float64{-0.5, float64(len(places)) - 0.5})
	p.below(c)
	p.beside(c)
	p.against(c, places, rows)
}

// densities draws that of the data over those of predicted data sets.
func (k *Checked) densities(c *canvas.Canvas, p panel, observed, predicted []float64) {
	low, high := bulk(predicted, 0.2)
	if len(observed) > 0 {
		low2, high2 := bulk(observed, 1)
		low, high = min(low, low2), max(high, high2)
	}
	p.x = axisOf(p.x.from, p.x.to, []float64{low, high})
	p.below(c)
	var curves []curve
	for i, set := range k.Predicted {
		if i < mostSets {
			curves = append(curves, k.density(set, low, high))
		}
	}
	curves = append(curves, k.density(k.Observed, low, high))
	p.y.high = 1e-300
	for _, d := range curves {
		_, most := ends(d.y)
		p.y.high = max(p.y.high, 1.05*most)
	}
	for i, d := range curves {
		line := make([]canvas.Point, len(d.x))
		for j := range line {
			line[j] = p.point(d.x[j], d.y[j])
		}
		if i < len(curves)-1 {
			c.Path(canvas.Style{Ink: canvas.First, Width: 0.8, Alpha: 0.3}, line)
		} else if len(observed) > 0 {
			c.Path(canvas.Style{Ink: canvas.Text, Width: 2}, line)
		}
	}
}

// density returns the weighted density of a data set.
func (k *Checked) density(set []float64, low, high float64) curve {
	var rows []int
	total := 0.0
	for row, y := range set {
		if finite(y) {
			rows, total = append(rows, row), total+k.Weights[row]
		}
	}
	slices.SortFunc(rows, func(a, b int) int { return cmp.Compare(set[a], set[b]) })
	sorted, weights := make([]float64, len(rows)), make([]float64, len(rows))
	for i, row := range rows {
		sorted[i], weights[i] = set[row], k.Weights[row]*float64(len(rows))/total
	}
	return weightedDensity(sorted, weights, low, high)
}

// frequencies draws how often each value occurs in the data, and in what is predicted.
func (k *Checked) frequencies(c *canvas.Canvas, p panel, left float64, both []float64, prob float64) {
	values := slices.Compact(slices.Clone(both))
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
		row := Interval{Low: quantile(counts, (1-prob)/2), Middle: quantile(counts, 0.5), High: quantile(counts, (1+prob)/2), Observed: observed[v]}
		rows, all = append(rows, row), append(all, row.High, row.Observed)
	}
	p.y = axisOf(p.y.from, p.y.to, all)
	p.y.low = 0
	p.x = Across{Groups: k.Values}.axis(left+numbersRoom(c, p.y), p.x.to, []float64{values[0] - 0.4, values[len(values)-1] + 0.4})
	p.below(c)
	p.beside(c)
	p.against(c, values, rows)
}

// against draws intervals at some places, with what was observed.
func (p panel) against(c *canvas.Canvas, places []float64, rows []Interval) {
	s := Series{X: places, Points: rows}
	s.lines(c, p, canvas.First, 0)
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

// countsIn returns the sum of the weights for each value in a data set.
func (k *Checked) countsIn(set []float64) map[float64]float64 {
	out := map[float64]float64{}
	for row, v := range set {
		out[v] += k.Weights[row]
	}
	return out
}

// mostBins is into how many parts of about the same size rows of zeros and ones are parted.
const mostBins = 10

// shares draws the share of ones by that which is predicted: the circles of a good model are within the lines.
func (k *Checked) shares(c *canvas.Canvas, p panel, left, prob float64) float64 {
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
	bins := max(1, min(mostBins, len(rows)/10))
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
		intervals = append(intervals, Interval{Low: quantile(drawn, (1-prob)/2), Middle: quantile(drawn, 0.5), High: quantile(drawn, (1+prob)/2), Observed: mean(k.Observed)})
	}
	p.y = axisOf(p.y.from, p.y.to, []float64{0, 1})
	p.x = axisOf(left+numbersRoom(c, p.y), p.x.to, []float64{0, 1})
	p.below(c)
	p.beside(c)
	c.Path(canvas.Style{Ink: canvas.Muted, Width: 1, Dashed: true}, []canvas.Point{p.point(0, 0), p.point(1, 1)})
	p.against(c, places, intervals)
	c.Text((p.left()+p.right())/2, p.bottom()+2*canvas.Line, "predicted share of 1, and share among those rows", canvas.Font{Ink: canvas.Muted, Size: small, Anchor: canvas.Middle})
	return p.bottom() + 2*canvas.Line + gap(c, 4)
}

// mean returns the weighted mean of some rows of a data set.
func (k *Checked) mean(set []float64, rows []int) float64 {
	sum, total := 0.0, 0.0
	for _, row := range rows {
		sum, total = sum+k.Weights[row]*set[row], total+k.Weights[row]
	}
	return sum / total
}
