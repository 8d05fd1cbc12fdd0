//go:build linux

package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/bench/recipe"
	"github.com/drey-sampler/drey/internal/format/parquet"
)

// Layout of the files.
const (
	columns  = 10
	rowGroup = 250_000
	partRows = 5_000_000
)

// write writes so many rows as Parquet files into a folder. More rows begin with the same rows.
func write(dir string, rows int) error {
	for first := 0; first < rows; first += partRows {
		path := filepath.Join(dir, fmt.Sprintf("part-%d.parquet", first/partRows))
		if err := writePart(path, first, min(rows, first+partRows)); err != nil {
			return err
		}
	}
	return nil
}

func writePart(path string, first, until int) (err error) {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	out := bufio.NewWriterSize(f, 1<<20)
	var names []parquet.Column
	for j := range columns {
		names = append(names, parquet.Column{Name: fmt.Sprintf("x%d", j+1), Type: parquet.Double})
	}
	w, err := parquet.NewWriter(out, append(names, parquet.Column{Name: "buys", Type: parquet.Int64}), "")
	if err != nil {
		return err
	}
	for ; first < until; first += rowGroup {
		x, buys := draw(first, min(rowGroup, until-first))
		err := w.Group(func(column int) ([]byte, error) {
			if column == columns {
				return buys, nil
			}
			return x[column], nil
		})
		if err != nil {
			return err
		}
	}
	return errors.Join(w.Close(), out.Flush())
}

// draw returns rows: standard normal columns, and whether the visitor buys, with the logit −1 + 0.1 x1 + 0.2 x2 + …
func draw(first, rows int) (x [columns][]byte, buys []byte) {
	eta := make([]float64, rows)
	for j := range columns {
		x[j] = make([]byte, 0, 8*rows)
		for i := range rows {
			v := recipe.Normal(64*uint64(first+i) + uint64(j))
			eta[i] += 0.1 * float64(j+1) * v
			x[j] = binary.LittleEndian.AppendUint64(x[j], math.Float64bits(v))
		}
	}
	buys = make([]byte, 0, 8*rows)
	for i := range rows {
		y := uint64(0)
		if recipe.Uniform(128*uint64(first+i)+127) < 1/(1+math.Exp(1-eta[i])) {
			y = 1
		}
		buys = binary.LittleEndian.AppendUint64(buys, y)
	}
	return x, buys
}
