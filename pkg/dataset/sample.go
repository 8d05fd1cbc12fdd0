package dataset

// The rows that a survey keeps: a Poisson sample, and the rows that decide whether a predictor separates the outcome.

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// SampleRows is the expected size of a survey's sample, which has all rows of a smaller table. It estimates a mean to
// 0.4 % of a standard deviation. Stored runs depend on it.
const SampleRows = 1 << 16

// SampleDesign gives each row its probability of being sampled. Whether it is depends only on that and on its position
// among the kept rows, not on the division into parts.
type SampleDesign struct {
	Share   float64              // the least probability
	ByLevel map[string][]float64 `json:",omitempty"` // for some factors, the least probability of the rows of each level
	ByRow   *Expression          `json:",omitempty"` // if not nil, the least probability of each row
	// Outcome names the column for Findings.Outcome; "" for none. All columns must then be finite vectors.
	Outcome string `json:",omitempty"`
}

// uniform hashes the position of a row to [0, 1) with SplitMix64 (Steele, Lea & Flood 2014).
func uniform(row int) float64 {
	z := uint64(row+1) * golden
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return float64(int64((z^z>>31)>>11)) / (1 << 53)
}

// draw adds to s the sample of some rows, the first of which is row start.
func (d *SampleDesign) draw(s *Summary, columns []Column, start int) error {
	highest := 0.0
	shares := make([][]float64, len(columns))
	for k, c := range columns {
		if shares[k] = d.ByLevel[c.Name]; shares[k] != nil {
			highest = max(highest, slices.Max(shares[k]))
		}
	}
	s.Sample = make([][]byte, len(columns))
	offer := func(row int, share float64) {
		u := uniform(start + row)
		if u >= share && u >= highest {
			return
		}
		for k, of := range shares {
			if of != nil {
				share = max(share, of[readElement(columns[k].Bytes[4*row:], 4)])
			}
		}
		if u < share {
			s.Sampled = append(s.Sampled, start+row)
			for k := range columns {
				s.Sample[k] = append(s.Sample[k], columns[k].row(row)...)
			}
		}
	}
	if d.ByRow == nil {
		for row := range columns[0].Shape[0] {
			offer(row, d.Share)
		}
		return nil
	}
	return d.ByRow.each(columns, func(first int, values []float64) error {
		for i, share := range values {
			offer(first+i, max(d.Share, share))
		}
		return nil
	})
}

// row returns the bytes of a row.
func (c *Column) row(i int) []byte {
	size := c.DType.Size() * tensor.NumElements(c.Shape[1:])
	return c.Bytes[i*size : (i+1)*size]
}

// witness is the first row with the lowest rank among some rows.
type witness struct {
	Rank     float64  `json:"rank,omitempty"`
	Elements [][]byte `json:"elements"` // by column
}

// witnesses returns, for the rows with an outcome of 0, of 1 and of any other value, the first one of each level in
// ByLevel and those with the extremes of each numeric column. A column separates the outcome in these rows if and only
// if it does in all.
func (d *SampleDesign) witnesses(columns []Column) (map[string]witness, error) {
	const classes = 3
	class := make([]uint8, columns[0].Shape[0])
	err := Expression{Inputs: []string{d.Outcome}}.each(columns, func(first int, values []float64) error {
		for i, y := range values {
			if class[first+i] = classes - 1; y == 0 || y == 1 {
				class[first+i] = uint8(y)
			}
		}
		return nil
	})
	out := map[string]witness{}
	for k, c := range columns {
		if err != nil || !d.covers(c) {
			continue
		}
		rows := slices.Repeat([]int{-1}, classes*max(2, len(c.Groups)))
		ranks := make([]float64, len(rows))
		offer := func(kind, row int, rank float64) {
			if slot := kind*classes + int(class[row]); rows[slot] < 0 || rank < ranks[slot] {
				rows[slot], ranks[slot] = row, rank
			}
		}
		err = Expression{Inputs: []string{c.Name}}.each(columns, func(first int, values []float64) error {
			for i, x := range values {
				if c.Groups != nil {
					offer(int(x), first+i, 0)
				} else {
					offer(0, first+i, x)
					offer(1, first+i, -x)
				}
			}
			return nil
		})
		for slot, row := range rows {
			if row < 0 {
				continue
			}
			w := witness{Rank: ranks[slot]}
			for j := range columns {
				w.Elements = append(w.Elements, slices.Clone(columns[j].row(row)))
			}
			out[fmt.Sprint(k, "/", slot)] = w
		}
	}
	return out, err
}

// covers reports whether a column has witnesses.
func (d *SampleDesign) covers(c Column) bool { return c.Groups == nil || d.ByLevel[c.Name] != nil }

// sampleLayout locates a sample with witnesses among the Findings.
type sampleLayout struct {
	Query   string   `json:"query"`
	Outcome string   `json:"outcome"`
	Columns []Column `json:"columns"` // without elements; zero for those without witnesses
}

// Outcome returns the name of the survey's outcome, and some rows in which a column separates it only if it does in all
// rows. Factors with many levels are left out. It returns nothing if the survey knew of no outcome.
func (f *Findings) Outcome() (name string, columns []Column) {
	if f.Sample == nil || f.Answers[f.Sample.Query] == nil {
		return "", nil
	}
	s := f.Answers[f.Sample.Query]
	keys := slices.Sorted(maps.Keys(s.Witnesses))
	for k, c := range f.Sample.Columns {
		if c.Name == "" {
			continue
		}
		c.Shape, c.Bytes = []int{len(s.Sampled) + len(keys)}, slices.Clone(s.Sample[k])
		for _, key := range keys {
			c.Bytes = append(c.Bytes, s.Witnesses[key].Elements[k]...)
		}
		columns = append(columns, c)
	}
	return f.Sample.Outcome, columns
}
