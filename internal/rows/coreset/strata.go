package coreset

// This file divides the values of each variable into strata. A variable is a column, or one column of a matrix.

import (
	"context"
	"encoding/binary"
	"iter"
	"math"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A number's label is twice its binary exponent as an f32, plus 1 if it is negative. An integer that may be the code of a
// factor, and zero, have the label firstCode plus their value.
const firstCode = 2 << 8

// strata describes those of all variables. Without its slices, it is the pass that counts their rows.
type strata struct {
	Codes int     // a bound on the codes of factors
	Least []int32 // for each variable, the even label of its median magnitude, which smaller numbers share
	Sizes [][]int // by variable and label
}

// tally has the labels that occur in one variable of a shard, and their counts.
type tally struct{ Labels, Counts []int32 }

func init() { pass.Register(&strata{}) }

// stratify finds the strata of a table.
func stratify(ctx context.Context, table shards.Table, codes, threads int) (*strata, error) {
	s := &strata{Codes: codes}
	o := pass.Options{Label: "counting rare values", Threads: threads}
	if err := pass.Fold(ctx, table, o, &strata{Codes: codes}, s.add); err != nil {
		return nil, err
	}
	for _, sizes := range s.Sizes {
		s.Least = append(s.Least, mergeSmall(sizes[:firstCode]))
	}
	return s, nil
}

func (s *strata) add(_ int, tallies []tally) error {
	for variable, t := range tallies {
		if variable == len(s.Sizes) {
			s.Sizes = append(s.Sizes, make([]int, firstCode))
		}
		for i, label := range t.Labels {
			lacking := max(0, int(label)+1-len(s.Sizes[variable]))
			s.Sizes[variable] = append(s.Sizes[variable], make([]int, lacking)...)
			s.Sizes[variable][label] += int(t.Counts[i])
		}
	}
	return nil
}

// mergeSmall moves the numbers below the median magnitude into its strata, and returns the first of those. Tiny numbers are
// rare, but have no leverage.
func mergeSmall(sizes []int) (least int32) {
	total := 0
	for _, size := range sizes {
		total += size
	}
	for ; 2*(sizes[least]+sizes[least+1]) < total; least += 2 {
		for label := least; label < least+2; label++ {
			sizes[label+2] += sizes[label]
			sizes[label] = 0
		}
	}
	return least
}

// Open implements pass.Mapper.
func (s *strata) Open() (apply func(*shards.Shard) ([]tally, error), release func() error, _ error) {
	counts := make([]int32, firstCode+s.Codes)
	return func(x *shards.Shard) (tallies []tally, _ error) {
		for _, labels := range s.labels(x.Columns) {
			var t tally
			for _, label := range labels {
				if counts[label]++; counts[label] == 1 {
					t.Labels = append(t.Labels, label)
				}
			}
			for _, label := range t.Labels {
				t.Counts = append(t.Counts, counts[label])
				counts[label] = 0
			}
			tallies = append(tallies, t)
		}
		return tallies, nil
	}, func() error { return nil }, nil
}

// labels yields the index of each variable, and the label of each of its rows. It reuses that slice.
func (s *strata) labels(columns []dataset.Column) iter.Seq2[int, []int32] {
	return func(yield func(int, []int32) bool) {
		labels := make([]int32, columns[0].Shape[0])
		variable := 0
		for _, c := range columns {
			size, width := c.DType.Size(), tensor.NumElements(c.Shape[1:])
			for j := range width {
				least := int32(0)
				if variable < len(s.Least) {
					least = s.Least[variable]
				}
				for row := range labels {
					label := s.label(numberAt(c.DType, c.Bytes[(row*width+j)*size:]))
					labels[row] = max(label, least+label%2)
				}
				if !yield(variable, labels) {
					return
				}
				variable++
			}
		}
	}
}

func (s *strata) label(x float64, isInteger bool) int32 {
	if x == 0 || isInteger && x > 0 && x < float64(s.Codes) {
		return firstCode + int32(x)
	}
	label := 2 * int32(math.Float32bits(float32(x))>>23&0xff)
	if x < 0 {
		label++
	}
	return label
}

// numberAt decodes the first element of some bytes.
func numberAt(dtype tensor.DType, b []byte) (x float64, isInteger bool) {
	switch dtype {
	case tensor.F64:
		return math.Float64frombits(binary.LittleEndian.Uint64(b)), false
	case tensor.F32:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), false
	case tensor.I64, tensor.U64:
		return float64(int64(binary.LittleEndian.Uint64(b))), true
	case tensor.I32, tensor.U32:
		return float64(int32(binary.LittleEndian.Uint32(b))), true
	}
	return float64(b[0]), true
}
