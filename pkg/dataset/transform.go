package dataset

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Transform records the preprocessing of a column: (x - Shift) / Scale, after taking logarithms or converting dates to
// days. Each column of a matrix has its own shift and scale.
type Transform struct {
	Date  bool      `json:"date,omitempty"` // strings such as 2024-03-31 are converted to days
	Log   bool      `json:"log,omitempty"`
	Shift []float64 `json:"shift,omitempty"` // nil: 0
	Scale []float64 `json:"scale,omitempty"` // nil: 1
	// DateFormat is how the data wrote their dates, such as "day/month" or "seconds". New rows are read in it unless
	// they contradict it. It is "" in the runs of earlier releases.
	DateFormat string `json:"date_format,omitempty"`
}

// Scaling specifies the preprocessing of a numeric column.
type Scaling struct {
	Date      bool        // convert dates to days since the first one
	DateOrder dates.Order // of day and month in date strings; "" infers it
	Log       bool        // take logarithms first
	Centre    bool        // subtract the mean
	Scale     bool        // also divide by the standard deviation
}

func (w Scaling) any() bool { return w != Scaling{} }

// apply preprocesses r and returns the transform. It reuses r.as if that is set, and leaves already transformed data
// alone.
func (w Scaling) apply(name string, r *raw, firstDay float64) (*raw, *Transform, error) {
	if !w.any() {
		return r, nil, nil
	}
	if r.done != nil {
		return r, r.done, nil
	}
	t := &Transform{Date: w.Date, Log: w.Log, DateFormat: string(r.dateFormat)}
	x, err := w.numbers(name, r)
	if err != nil {
		return nil, nil, err
	}
	columns := r.columns()
	if r.as != nil {
		t = r.as
	} else if err := w.fit(t, name, spreadOf(x, r.rows(nil), columns), firstDay); err != nil {
		return nil, nil, err
	}
	if n := max(len(t.Shift), len(t.Scale)); n > 0 && n != columns {
		return nil, nil, fmt.Errorf("data %q has rows of %d elements, and had %d in the run", name, columns, n)
	}
	for i := range x {
		if t.Shift != nil {
			x[i] -= t.Shift[i%columns]
		}
		if t.Scale != nil {
			x[i] /= t.Scale[i%columns]
		}
	}
	return &raw{shape: r.shape, floats: x, own: true, place: r.place}, t, nil
}

// numbers returns a copy of the elements, or their logarithms. It uses package tensor's Log, because Go's differs
// between machines.
func (w Scaling) numbers(name string, r *raw) ([]float64, error) {
	if r.texts != nil {
		return nil, r.noNumbers(name)
	}
	x := make([]float64, r.size())
	for i := range x {
		if x[i] = r.at(i); w.Log && x[i] <= 0 {
			return nil, fmt.Errorf("data %q: %s is %v, which has no logarithm", name, r.where(name, i), x[i])
		}
		if w.Centre && r.as == nil && math.IsInf(x[i], 0) {
			return nil, noMean(name, r.where(name, i), x[i])
		}
	}
	if !w.Log {
		return x, nil
	}
	f, err := tensor.Trace("log", tensor.F64, []tensor.Param{{Name: name, DType: tensor.F64, Shape: []int{len(x)}}}, func(in []tensor.Value) []tensor.Value {
		return []tensor.Value{in[0].Log()}
	})
	if err != nil {
		return nil, err
	}
	out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(x)}, x)})
	if err != nil {
		return nil, err
	}
	return out[0].Float64s(), nil
}

func noMean(name, place string, x float64) error {
	return fmt.Errorf("data %q: %s is %v, and with it the data have no mean: correct it, or leave the row out", name, place, x)
}

// columns returns the number of columns of a matrix, or 1 for a vector or scalar.
func (r *raw) columns() int {
	if len(r.shape) > 1 {
		return r.shape[len(r.shape)-1]
	}
	return 1
}

// spread computes the mean and standard deviation of each column of a matrix, dividing by n - 1 as R and pandas do. It
// takes three passes over the data, which may arrive in parts.
type spread struct {
	turn          int
	known         []int // the number of non-missing elements
	mean, squares []float64
}

const spreadTurns = 3

func newSpread(columns int) *spread {
	return &spread{known: make([]int, columns), mean: make([]float64, columns), squares: make([]float64, columns)}
}

// add accumulates the next rows.
func (s *spread) add(x []float64) {
	for i, x := range x {
		k := i % len(s.known)
		switch {
		case x != x:
		case s.turn == 0:
			s.known[k]++
		case s.turn == 1:
			s.mean[k] += x / float64(s.known[k])
		default:
			s.squares[k] += float64((x - s.mean[k]) * (x - s.mean[k])) // the conversion prevents FMA
		}
	}
}

// exactSpread returns the spread of columns with the given sums.
func exactSpread(sums []exactSums) *spread {
	s := newSpread(len(sums))
	for k, of := range sums {
		s.known[k] = of.Count
		s.mean[k], s.squares[k] = of.moments()
	}
	return s
}

// spreadOf returns the spread of numbers that are in memory. More rows than a survey's sample are summed exactly, as the
// survey sums them.
func spreadOf(x []float64, rows, columns int) *spread {
	if rows > SampleRows {
		sums := make([]exactSums, columns)
		for k := range sums {
			var a accumulator
			for i := k; i < len(x); i += columns {
				if !math.IsNaN(x[i]) && !math.IsInf(x[i], 0) {
					a.add(x[i])
				}
			}
			sums[k] = a.sums()
		}
		return exactSpread(sums)
	}
	s := newSpread(columns)
	for ; s.turn < spreadTurns; s.turn++ {
		s.add(x)
	}
	return s
}

// fit sets the shift and scale of each column. Dates count from the earliest one in any column.
func (w Scaling) fit(t *Transform, name string, s *spread, firstDay float64) error {
	for k, known := range s.known {
		if !w.Centre {
			if w.counted() {
				t.Shift = append(t.Shift, firstDay)
			}
			continue
		}
		t.Shift = append(t.Shift, s.mean[k])
		if !w.Scale {
			continue
		}
		sd := math.Sqrt(s.squares[k] / float64(known-1))
		if known < 2 {
			return fmt.Errorf("data %q can't be standardised: it has %s, and that takes two that differ", name, [...]string{"no number", "one number"}[known])
		}
		if math.IsNaN(sd) || math.IsInf(sd, 0) {
			return fmt.Errorf("data %q can't be standardised: it has numbers that are infinite, or nearly so", name)
		}
		if sd == 0 {
			return fmt.Errorf("data %q can't be standardised: its standard deviation is 0", name)
		}
		t.Scale = append(t.Scale, sd)
	}
	return nil
}

// Back converts x, element i of a transformed column, to the units of the data. Dates become days since 1970.
func (t *Transform) Back(i int, x float64) float64 {
	if n := len(t.Scale); n > 0 {
		x *= t.Scale[i%n]
	}
	if n := len(t.Shift); n > 0 {
		x += t.Shift[i%n]
	}
	if t.Log {
		x = math.Exp(x)
	}
	return x
}

// Original formats x, element i of a transformed column, in the units of the data.
func (t *Transform) Original(i int, x float64) string {
	x = t.Back(i, x)
	if t.Date {
		return dates.Text(x)
	}
	return strconv.FormatFloat(x, 'g', 10, 64)
}

// String encodes t for ParseTransform.
func (t *Transform) String() string {
	text, err := json.Marshal(t)
	if err != nil { // shifts and scales are finite
		panic(err)
	}
	return string(text)
}

// ParseTransform parses the output of String. It returns nil for "".
func ParseTransform(text string) (*Transform, error) {
	if text == "" {
		return nil, nil
	}
	t := new(Transform)
	if err := json.Unmarshal([]byte(text), t); err != nil {
		return nil, fmt.Errorf("what was done with a column: %w", err)
	}
	return t, nil
}
