package totals

// This file validates streamed observations. The index of the first invalid row is a total like any other.

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// noRow stands for the row of an invalid observation that is not in the table.
const noRow = -1

// firstInvalid turns a bundle's DataCheck into a program for the index of the first row with an observation outside its
// support. That is the number of rows if all are valid.
func (d Data) firstInvalid(check *tensor.Func) (*tensor.Func, error) {
	rows := int32(shards.Rows(d.Table))
	return tensor.TraceLike(check, func(args []tensor.Value) []tensor.Value {
		first := tensor.In(args[0], rows)
		results := check.ApplyWith(nil, args...)
		for i := 0; i < len(results); i += 2 {
			first = first.Min(d.firstFalse(results[i]))
		}
		return []tensor.Value{first}
	})
}

// firstFalse returns the first row in which a condition fails, noRow if it fails and has no rows, and otherwise the
// number of rows.
func (d Data) firstFalse(valid tensor.Value) tensor.Value {
	rows := int32(shards.Rows(d.Table))
	if d.isPerRow(valid) {
		return tensor.Select(valid, rows, rowIndex(valid)).MinOver()
	}
	return tensor.Select(valid.All(), rows, int32(noRow)).Convert(tensor.I32)
}

func (d Data) isPerRow(v tensor.Value) bool { return v.Rank() > 0 && v.Dim(0) == shards.Rows(d.Table) }

// rowIndex returns the row of each element of v.
func rowIndex(v tensor.Value) tensor.Value {
	return tensor.In(v, tensor.Iota(tensor.I32, 0, v.Shape()...))
}

// reportInvalid returns the error for an invalid observation, given the result of firstInvalid without its totals.
func (d Data) reportInvalid(ctx context.Context, b *bundle.Bundle, invalid *tensor.Func) error {
	results, err := evaluate(invalid)
	if err != nil {
		return err
	}
	row := int(results[0].Float64s()[0])
	if row == shards.Rows(d.Table) {
		return nil
	}
	one, err := d.checkOfRow(b.DataCheck, row)
	if err != nil {
		return err
	}
	d.Known = maps.Clone(d.Known) // the totals of one shard must not be kept
	d.Pass.Shards = []int{max(row, 0) / shards.Size}
	if err := d.replace(ctx, &one); err != nil {
		return err
	}
	if results, err = evaluate(one); err != nil {
		return err
	}
	if row == noRow {
		return b.CheckData(results)
	}
	return fmt.Errorf("in row %d of the data: %w", row+1, b.CheckData(results))
}

// checkOfRow restricts a bundle's DataCheck to one row.
func (d Data) checkOfRow(check *tensor.Func, row int) (*tensor.Func, error) {
	return tensor.TraceLike(check, func(args []tensor.Value) []tensor.Value {
		out := check.ApplyWith(nil, args...)
		for i := 0; i < len(out); i += 2 {
			if valid, y := out[i], out[i+1]; d.isPerRow(valid) {
				out[i] = valid.Or(rowIndex(valid).Ne(int32(row))).All(0)
				out[i+1] = tensor.Select(rowIndex(y).Eq(int32(row)), y.Float(), 0.0).Sum(0)
			}
		}
		return out
	})
}

// evaluate runs a variant of DataCheck whose totals have been replaced. Any position will do.
func evaluate(f *tensor.Func) ([]*tensor.Array, error) {
	f, columns := simplify.Used(f, 1)
	if len(columns) > 0 {
		return nil, errors.New("an observation is computed from all rows at once, but they don't fit in memory: make it a column of the data")
	}
	return eval.Run(f, []*tensor.Array{tensor.NewArray(f.In[0].DType, f.In[0].Shape)})
}
