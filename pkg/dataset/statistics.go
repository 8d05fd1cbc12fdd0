package dataset

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Measure asks for the Statistics of an expression over all rows.
type Measure struct {
	Expression Expression
	// Breaks, if not nil, are increasing. Each value is replaced by the number of breaks below it, for a histogram.
	Breaks   []float64 `json:",omitempty"`
	Distinct int       `json:",omitempty"` // count the rows with each value, unless there are more values than this
}

// Example is a value with the first row that has it. Dropped rows are not counted.
type Example struct {
	Bits uint64 `json:"bits"` // JSON has no infinities
	Row  int    `json:"row"`
}

// Value returns the value.
func (e *Example) Value() float64 { return math.Float64frombits(e.Bits) }

// Statistics summarise the values of an expression. An Example is nil if there is no such value.
type Statistics struct {
	Sums     exactSums      `json:"sums"`
	Min      *Example       `json:"min,omitempty"`
	Max      *Example       `json:"max,omitempty"`
	Fraction *Example       `json:"fraction,omitempty"` // the first number that is no integer
	NaN      *Example       `json:"nan,omitempty"`
	Counts   map[uint64]int `json:"counts,omitempty"` // by the bits of a value; nil if there are more than Limit
	Limit    int            `json:"limit,omitempty"`
}

// Moments returns the mean of the finite values, and their variance with the divisor n.
func (s *Statistics) Moments() (mean, variance float64) {
	mean, squares := s.Sums.moments()
	return mean, squares / float64(max(1, s.Sums.Count))
}

// Examples returns those that exist, in the order of their rows. If they lie in an interval of the reals or of the
// integers, all values do.
func (s *Statistics) Examples() []*Example {
	all := slices.DeleteFunc([]*Example{s.Min, s.Max, s.Fraction, s.NaN}, func(e *Example) bool { return e == nil })
	slices.SortFunc(all, func(a, b *Example) int { return a.Row - b.Row })
	return all
}

// Distinct returns the distinct values in increasing order, and the rows with each. It returns nil if there are too many.
func (s *Statistics) Distinct() (values []float64, counts []int) {
	for bits := range s.Counts {
		values = append(values, math.Float64frombits(bits))
	}
	slices.Sort(values)
	for _, x := range values {
		counts = append(counts, s.Counts[math.Float64bits(x)])
	}
	return values, counts
}

// of returns the statistics of some rows, the first of which is row start.
func (m Measure) of(columns []Column, start int) (*Statistics, error) {
	s := &Statistics{Limit: m.Distinct}
	if m.Distinct > 0 {
		s.Counts = map[uint64]int{}
	}
	var sums accumulator
	low, high := Example{Row: -1}, Example{Row: -1}
	err := m.Expression.each(columns, func(first int, values []float64) error {
		for i, x := range values {
			if m.Breaks != nil {
				bin, _ := slices.BinarySearch(m.Breaks, x)
				x = float64(bin)
			}
			if x == 0 {
				x = 0 // not -0
			}
			bits, row := math.Float64bits(x), start+first+i
			if x != x {
				if s.NaN == nil {
					s.NaN = &Example{Bits: math.Float64bits(math.NaN()), Row: row}
				}
				continue
			}
			if low.Row < 0 || x < low.Value() {
				low = Example{Bits: bits, Row: row}
			}
			if high.Row < 0 || x > high.Value() {
				high = Example{Bits: bits, Row: row}
			}
			if s.Fraction == nil && x != math.Trunc(x) {
				s.Fraction = &Example{Bits: bits, Row: row}
			}
			if !math.IsInf(x, 0) {
				sums.add(x)
			}
			if s.Counts != nil {
				s.Counts[bits]++
			}
		}
		if len(s.Counts) > s.Limit {
			s.Counts = nil
		}
		return nil
	})
	if low.Row >= 0 {
		s.Min, s.Max = &low, &high
	}
	s.Sums = sums.sums()
	return s, err
}

// merge adds the statistics of later rows.
func (s *Statistics) merge(next *Statistics) {
	s.NaN = cmp.Or(s.NaN, next.NaN)
	if next.Min == nil {
		return
	}
	s.Sums, s.Fraction = s.Sums.plus(next.Sums), cmp.Or(s.Fraction, next.Fraction)
	if s.Min == nil {
		s.Min, s.Max, s.Counts, s.Limit = next.Min, next.Max, maps.Clone(next.Counts), next.Limit
		return
	}
	if next.Min.Value() < s.Min.Value() {
		s.Min = next.Min
	}
	if next.Max.Value() > s.Max.Value() {
		s.Max = next.Max
	}
	if s.Counts != nil {
		for bits, n := range next.Counts {
			s.Counts[bits] += n
		}
	}
	if next.Counts == nil || len(s.Counts) > s.Limit {
		s.Counts = nil
	}
}
