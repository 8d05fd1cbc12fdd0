package dataset

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// blockRows is the number of rows that an Expression computes at a time. It bounds the memory of intermediate values.
const blockRows = 4096

// Expression computes a number from each row of a model's columns. It is a plain value, so a process without the
// model's front end can evaluate it.
type Expression struct {
	Inputs  []string `json:"inputs"`            // the columns
	Element int      `json:"element,omitempty"` // of each row, if they are matrices
	Program string   `json:"program,omitempty"` // StableHLO for a block of rows; "" yields the only input
}

// NewExpression traces fn, which gets the columns as vectors of f64 and must treat each row by itself.
func NewExpression(inputs []string, fn func(columns []tensor.Value) tensor.Value) (Expression, error) {
	params := make([]tensor.Param, len(inputs))
	for i := range params {
		params[i] = tensor.Param{Name: fmt.Sprint("column", i), DType: tensor.F64, Shape: []int{blockRows}}
	}
	f, err := tensor.Trace("expression", tensor.F64, params, func(in []tensor.Value) []tensor.Value {
		return []tensor.Value{fn(in).Float().Reshape(blockRows)}
	})
	if err != nil {
		return Expression{}, err
	}
	text, err := stablehlo.Print(f)
	return Expression{Inputs: inputs, Program: text}, err
}

// each passes the values of the expression to use, in blocks that begin at the row first. use may change them.
func (x Expression) each(columns []Column, use func(first int, values []float64) error) error {
	var inputs []Column
	for _, name := range x.Inputs {
		if i := columnIndex(columns, name); i >= 0 {
			inputs = append(inputs, columns[i])
		}
	}
	if inputs == nil || len(inputs) != len(x.Inputs) {
		return fmt.Errorf("an expression needs the columns %q, which the table lacks", x.Inputs)
	}
	compute, err := x.compile(inputs)
	if err != nil {
		return err
	}
	buffer := make([]float64, blockRows)
	for first, rows := 0, inputs[0].Shape[0]; first < rows; first += blockRows {
		values := buffer[:min(blockRows, rows-first)]
		if err := compute(first, values); err != nil {
			return err
		}
		if err := use(first, values); err != nil {
			return err
		}
	}
	return nil
}

// compile returns a function that fills values with those of the rows from first on.
func (x Expression) compile(inputs []Column) (func(first int, values []float64) error, error) {
	if x.Program == "" {
		return func(first int, values []float64) error {
			inputs[0].read(values, first, x.Element)
			return nil
		}, nil
	}
	f, err := stablehlo.Parse(x.Program)
	if err != nil {
		return nil, err
	}
	program, err := eval.Compile(f)
	args := make([]*tensor.Array, len(inputs))
	for k := range args {
		args[k] = tensor.NewArray(tensor.F64, []int{blockRows})
	}
	return func(first int, values []float64) error {
		for k, c := range inputs {
			c.read(values, first, x.Element)
			for i, v := range values {
				args[k].Bits[i] = math.Float64bits(v)
			}
		}
		out, err := program.Run(args)
		for i := 0; err == nil && i < len(values); i++ {
			values[i] = math.Float64frombits(out[0].Bits[i])
		}
		return err
	}, err
}

// read fills values with one element of each row from first on.
func (c *Column) read(values []float64, first, element int) {
	size, width := c.DType.Size(), tensor.NumElements(c.Shape[1:])
	if c.DType == tensor.F64 && width == 1 {
		if x := numbersOf[float64](c.Bytes); x != nil {
			copy(values, x[first:])
			return
		}
	}
	for i := range values {
		word := readElement(c.Bytes[((first+i)*width+element)*size:], size)
		switch c.DType {
		case tensor.F64:
			values[i] = math.Float64frombits(word)
		case tensor.I32:
			values[i] = float64(int32(word))
		default:
			values[i] = tensor.DecodeFloat(c.DType, word)
		}
	}
}

func columnIndex(columns []Column, name string) int {
	return slices.IndexFunc(columns, func(c Column) bool { return c.Name == name })
}

// Derived is a column of a model that is computed from its other columns.
type Derived struct {
	Name       string     `json:"name"`
	Expression Expression `json:"expression"`
	// A factor has the values of the expression in increasing order, and the code of each. Both are nil for numbers.
	Values []float64 `json:"values,omitempty"`
	Codes  []float64 `json:"codes,omitempty"`
}

// Of computes the column from some rows of its inputs.
func (d Derived) Of(columns []Column) (Column, error) {
	c := Column{Name: d.Name, DType: tensor.F64, Shape: []int{columns[0].Shape[0]}}
	if d.Codes != nil {
		c.DType = tensor.I32
	}
	size := c.DType.Size()
	c.Bytes = make([]byte, 0, size*c.Shape[0])
	err := d.Expression.each(columns, func(_ int, values []float64) error {
		for _, x := range values {
			if d.Codes != nil {
				i, ok := slices.BinarySearch(d.Values, x)
				if !ok {
					return fmt.Errorf("%s has a new level: %w", d.Name, errChanged)
				}
				x = d.Codes[i]
			}
			c.Bytes = appendElement(c.Bytes, size, tensor.EncodeFloat(c.DType, x))
		}
		return nil
	})
	return c, err
}
