package datafile

// This file parses the partition values of a Delta log, by the section Partition Value Serialization of PROTOCOL.md.

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"time"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/lakehouse"
)

// deltaConstant returns a column that has one value in all rows, as the reader of Parquet would give it for that type.
// If text is "", all rows are Gaps.
func deltaConstant(f lakehouse.Field, text string, rows int) (Column, error) {
	c := Column{Name: f.Name, Shape: []int{rows}}
	var err error
	var precision, scale int
	_, notDecimal := fmt.Sscanf(f.Type, "decimal(%d,%d)", &precision, &scale)
	switch f.Type {
	case "string", "binary":
		c.Strings, c.Declared = slices.Repeat([]string{text}, rows), column.DeclaredText
	case "long", "integer", "short", "byte":
		var x int64
		x, err = strconv.ParseInt(text, 10, 64)
		c.I64 = slices.Repeat([]int64{x}, rows)
	case "float", "double":
		bits := 64
		if f.Type == "float" {
			bits = 32
		}
		var x float64
		x, err = strconv.ParseFloat(text, bits)
		c.F64 = slices.Repeat([]float64{x}, rows)
	case "boolean":
		var x bool
		x, err = strconv.ParseBool(text)
		c.Bool = slices.Repeat([]bool{x}, rows)
	case "date", "timestamp", "timestamp_ntz":
		var at time.Time
		at, err = parseDeltaTime(text)
		c.BeginDates(rows)
		for range rows {
			c.AddTimestamp(at.UnixMicro(), 1e6)
		}
	default:
		if notDecimal != nil || scale < 0 || scale > maxDeltaScale {
			return c, fmt.Errorf("the file has no values for it, and a null of the type %s can't be read", f.Type)
		}
		err = repeatDecimal(&c, text, scale, rows)
	}
	if text == "" {
		c.Gaps = make([]int, rows)
		for i := range c.Gaps {
			c.Gaps[i] = i
		}
	} else if err != nil {
		return c, fmt.Errorf("the Delta log gives it the value %s, which is no %s", column.Quote(text), f.Type)
	}
	return c, nil
}

// maxDeltaScale is the protocol's limit on the digits of a decimal.
const maxDeltaScale = 38

// parseDeltaTime parses a date or a timestamp. One without a time zone is taken for UTC.
func parseDeltaTime(text string) (at time.Time, err error) {
	for _, form := range []string{time.DateOnly, time.DateTime, time.RFC3339} { // each accepts fractions of a second
		if at, err = time.Parse(form, text); err == nil {
			break
		}
	}
	return at, err
}

// repeatDecimal fills a column with a decimal that has scale digits after its point, or with zeros if text is none.
func repeatDecimal(c *Column, text string, scale, rows int) error {
	const size = 32 // bytes, which hold twice the digits of a decimal
	x, ok := new(big.Rat).SetString(text)
	if ok {
		unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
		x.Mul(x, new(big.Rat).SetInt(unit))
	}
	if !ok || !x.IsInt() || x.Num().BitLen() >= 8*size {
		c.F64 = make([]float64, rows)
		return strconv.ErrSyntax
	}
	modulus := new(big.Int).Lsh(big.NewInt(1), 8*size)
	complement := new(big.Int).Mod(x.Num(), modulus).FillBytes(make([]byte, size))
	slices.Reverse(complement)
	if scale == 0 {
		c.I64 = make([]int64, 0, rows)
	} else {
		c.F64 = make([]float64, 0, rows)
	}
	for range rows {
		if err := c.AddDecimal(complement, scale); err != nil {
			return err
		}
	}
	c.EndValues()
	return nil
}
