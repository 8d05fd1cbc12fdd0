package shards

// This file serves the runs that earlier versions submit, whose tables hold derived columns.

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// MinRows is the least number of rows that a program over rows takes.
const MinRows = 2

// Padded returns columns with at least MinRows rows, by repeating a single row.
func Padded(columns []dataset.Column) []dataset.Column {
	out := slices.Clone(columns)
	for i, c := range out {
		if c.Shape[0] < MinRows {
			out[i].Shape, out[i].Bytes = append([]int{MinRows}, c.Shape[1:]...), bytes.Repeat(c.Bytes, MinRows)
		}
	}
	return out
}

// Projected returns the columns that a sum over rows takes of a shard. Column i is the shard's column from[i] or, if
// that is negative, the next of computed, which has the rows of Padded.
func Projected(x *Shard, from []int, computed []*tensor.Array) []dataset.Column {
	out := make([]dataset.Column, len(from))
	for i, k := range from {
		if k >= 0 {
			out[i] = x.Columns[k]
		} else {
			c := dataset.ColumnOf("", computed[0])
			c.Shape, c.Bytes = append([]int{x.Rows}, c.Shape[1:]...), c.Bytes[:x.Rows*(len(c.Bytes)/c.Shape[0])]
			out[i], computed = c, computed[1:]
		}
		out[i].Name = fmt.Sprint("column:", i)
	}
	return out
}

// Projection computes the columns that a sum over rows takes from those of a model, by the height of the shard: all but
// a table's last have the same.
type Projection map[int]ShardProjection

// ShardProjection is the projection of shards of one height.
type ShardProjection struct {
	From    []int  `json:"from"`              // as for Projected
	Program string `json:"program,omitempty"` // StableHLO, from the columns in Inputs to the computed ones
	Inputs  []int  `json:"inputs,omitempty"`
}

type projector func(*Shard) ([]dataset.Column, error)

func (p Projection) compile() (projector, error) {
	programs := map[int]*eval.Program{}
	for height, one := range p {
		if one.Program == "" {
			continue
		}
		f, err := stablehlo.Parse(one.Program)
		if err == nil {
			programs[height], err = eval.Compile(f)
		}
		if err != nil {
			return nil, fmt.Errorf("the program of the rows' columns: %w", err)
		}
	}
	return func(x *Shard) (_ []dataset.Column, err error) {
		var in, computed []*tensor.Array
		if program := programs[x.Rows]; program != nil {
			padded := Padded(x.Columns)
			for _, k := range p[x.Rows].Inputs {
				in = append(in, padded[k].Array())
			}
			if computed, err = program.Run(in); err != nil {
				return nil, err
			}
		}
		return Projected(x, p[x.Rows].From, computed), nil
	}, nil
}

// of returns the projection of a table. A nil Projection changes nothing.
func (p Projection) of(t Table) (Table, error) {
	if p == nil {
		return t, nil
	}
	project, err := p.compile()
	if err != nil {
		return nil, err
	}
	height := min(Size, Rows(t))
	zeros := &Shard{Rows: height, Columns: outlines(t.Columns(), height)}
	for c, size := range RowSizes(t) {
		zeros.Columns[c].Bytes = make([]byte, height*size)
	}
	columns, err := project(zeros) // for their types
	return &projectedTable{input: t, project: project, columns: outlines(columns, Rows(t))}, err
}

type projectedTable struct {
	input   Table
	project projector
	columns []dataset.Column
}

func (t *projectedTable) Columns() []dataset.Column { return slices.Clone(t.columns) }

func (t *projectedTable) Read(ctx context.Context, i int) (*Shard, error) {
	x, err := t.input.Read(ctx, i)
	if err != nil {
		return nil, err
	}
	columns, err := t.project(x)
	return &Shard{First: x.First, Rows: x.Rows, Columns: columns, release: x.Release}, err
}
