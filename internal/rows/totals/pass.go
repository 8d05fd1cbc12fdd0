package totals

// This file accumulates totals over the shards of a table.

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// accumulate adds the totals that d.Known lacks, in one pass. Shards are combined in order, in f64.
func (d Data) accumulate(ctx context.Context, all []total) (err error) {
	var wanted []total
	seen := map[string]bool{}
	for _, t := range all {
		if d.Known[t.digest] == nil && !seen[t.digest] {
			seen[t.digest] = true
			wanted = append(wanted, t)
		}
	}
	if wanted == nil {
		return nil
	}
	m := &mapper{}
	if m.Full, err = program(wanted, min(shards.Rows(d.Table), shards.Size)); err != nil {
		return err
	}
	if m.Last, err = program(wanted, 1+(shards.Rows(d.Table)-1)%shards.Size); err != nil {
		return err
	}
	for _, t := range wanted {
		m.Ops = append(m.Ops, t.node.Op)
	}
	values, err := pass.Reduce(ctx, d.Table, d.Pass, m)
	if err != nil {
		return err
	}
	for i, t := range wanted {
		d.Known[t.digest] = tensor.ArrayOf(t.node.DType, t.node.Shape, values[i])
	}
	return nil
}

// combine merges a shard's part into the result of a reduction. Booleans are 0 or 1.
func combine(op tensor.Op, into, part []float64) {
	for i, x := range part {
		switch op {
		case tensor.OpReduceMin, tensor.OpReduceAll:
			into[i] = min(into[i], x)
		case tensor.OpReduceMax, tensor.OpReduceAny:
			into[i] = max(into[i], x)
		default:
			into[i] += x
		}
	}
}

// mapper runs the result of program for a full shard, or for the last one.
type mapper struct {
	Full, Last *tensor.Func
	Ops        []tensor.Op // the reduction of each result
}

func init() { pass.Register(&mapper{}) }

// Open implements pass.Mapper.
func (m *mapper) Open() (func(*shards.Shard) ([][]float64, error), func() error, error) {
	sessions := map[*tensor.Func]*compiled.Session{}
	apply := func(x *shards.Shard) (parts [][]float64, err error) {
		f := m.Full
		if x.Rows < shards.Size {
			f = m.Last
		}
		if sessions[f] == nil {
			if sessions[f], err = compiled.Open(engines.Host(), f, nil); err != nil {
				return nil, err
			}
		}
		for i, c := range x.Columns {
			if err := sessions[f].Put(1+i, c.Bytes); err != nil {
				return nil, err
			}
		}
		results, err := sessions[f].Call(tensor.ArrayOf(tensor.I32, nil, []float64{float64(x.First)}))
		for _, a := range results {
			parts = append(parts, a.Float64s())
		}
		return parts, err
	}
	return apply, func() error { return errors.Join(sessions[m.Full].Close(), sessions[m.Last].Close()) }, nil
}

// Merge implements pass.Reducer.
func (m *mapper) Merge(earlier, next [][]float64) [][]float64 {
	for i, op := range m.Ops {
		combine(op, earlier[i], next[i])
	}
	return earlier
}
