package predict

import (
	"bufio"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/parquet"
	"github.com/drey-sampler/drey/internal/store"
)

// Prediction tables as CSV or Parquet files.

// IsTableFile reports whether WriteTable knows the extension of a file.
func IsTableFile(name string) bool { return writerFor(name, nil) != nil }

// WriteTable writes the Table in the format of the named file, and returns its number of rows.
func (p *Predictions) WriteTable(ctx context.Context, w io.Writer, name string, interval Interval) (rows int, err error) {
	out := writerFor(name, w)
	if p.stream != nil {
		if err := p.stream.write(ctx, p, interval, out); err != nil {
			return 0, err
		}
		return p.stream.rows, out.close()
	}
	t, err := p.Table(ctx, interval)
	if err == nil {
		err = out.add(t)
	}
	if err != nil {
		return 0, err
	}
	return t.Rows, out.close()
}

// tableWriter concatenates one or more tables with the same columns.
type tableWriter interface {
	add(*Table) error
	close() error
}

func writerFor(name string, w io.Writer) tableWriter {
	switch strings.ToLower(filepath.Ext(name)) {
	case ".csv":
		return &csvWriter{w: w}
	case ".parquet":
		return &parquetWriter{w: w}
	}
	return nil
}

type csvWriter struct {
	w         io.Writer
	hasHeader bool
}

func (c *csvWriter) add(t *Table) error {
	b := bufio.NewWriter(c.w)
	line := func(cell func(*Column) string) {
		for i := range t.Columns {
			if i > 0 {
				b.WriteByte(',')
			}
			b.WriteString(cell(&t.Columns[i]))
		}
		b.WriteByte('\n')
	}
	if !c.hasHeader {
		line(func(c *Column) string { return store.CSVCell(c.Name) })
		c.hasHeader = true
	}
	for row := range t.Rows {
		line(func(c *Column) string { return c.Cells[row] })
	}
	return b.Flush() // reports the first write error too
}

func (c *csvWriter) close() error { return nil }

// rowGroupRows bounds the rows that a parquetWriter buffers.
const rowGroupRows = 1 << 17

// parquetWriter takes the types of the columns from the first table.
type parquetWriter struct {
	w      io.Writer
	file   *parquet.Writer
	schema []parquet.Column
	values []parquet.Values
}

func (p *parquetWriter) begin(t *Table) (err error) {
	seen := map[string]bool{}
	for _, c := range t.Columns {
		name := c.Name
		for n := 1; seen[name]; n++ { // as R and pandas read the CSV table
			name = c.Name + "." + strconv.Itoa(n)
		}
		seen[name] = true
		kind := parquet.Double
		if c.Text != nil {
			kind = parquet.ByteArray
		} else if c.integer {
			kind = parquet.Int64
		}
		if c.stored != nil {
			p.schema = append(p.schema, c.stored.Parquet)
		} else {
			p.schema = append(p.schema, parquet.Column{Name: name, Type: kind, Optional: true})
		}
	}
	p.values = make([]parquet.Values, len(p.schema))
	if p.file, err = parquet.NewWriter(p.w, p.schema, ""); err != nil {
		return err
	}
	return p.describe(t)
}

// describe adds what Parquet's own schema can't say of the columns that were copied: their Arrow types, and their names,
// with which Python tells declared text from dates and levels that are written as text.
func (p *parquetWriter) describe(t *Table) error {
	plain := map[parquet.Type]arrow.Type{
		parquet.Double: {Kind: arrow.Float, Bits: 64}, parquet.Int64: {Kind: arrow.Int, Bits: 64}, parquet.ByteArray: {Kind: arrow.Text},
	}
	var schema arrow.Schema
	var declared []string
	for i, c := range t.Columns {
		if c.stored == nil {
			schema.Fields = append(schema.Fields, arrow.Field{Name: p.schema[i].Name, Type: plain[p.schema[i].Type], Nullable: true})
			continue
		}
		declared = append(declared, c.Name)
		if c.stored.Arrow != nil {
			field := *c.stored.Arrow
			field.Nullable = true
			schema.Fields = append(schema.Fields, field)
		}
	}
	if declared == nil {
		return nil
	}
	if len(schema.Fields) == len(t.Columns) {
		p.file.SetText("ARROW:schema", base64.StdEncoding.EncodeToString(schema.Encode()))
	}
	about, err := json.Marshal(map[string][]string{"declared": declared})
	p.file.SetText("drey", string(about))
	return err
}

func (p *parquetWriter) add(t *Table) error {
	if p.file == nil {
		if err := p.begin(t); err != nil {
			return err
		}
	}
	for row := range t.Rows {
		if p.values[0].Len() == rowGroupRows {
			if err := p.file.OptionalGroup(p.values); err != nil {
				return err
			}
		}
		for i := range t.Columns {
			if c := &t.Columns[i]; !c.appendTo(&p.values[i], p.schema[i].Type, row) {
				return fmt.Errorf("column %s of the data changes its type at the value %s: remove it, or write a .csv file", c.Name, c.Cells[row])
			}
		}
	}
	return nil
}

// appendTo appends a row to a Parquet column, and reports whether its type can hold the value.
func (c *Column) appendTo(v *parquet.Values, kind parquet.Type, row int) bool {
	switch {
	case c.stored != nil:
		c.stored.AppendTo(v, row)
	case c.Cells[row] == "" || (c.Text != nil && c.Text[row] == ""):
		v.Null()
	case kind == parquet.ByteArray && c.Text != nil:
		v.Text(c.Text[row])
	case kind == parquet.ByteArray:
		v.Text(c.Cells[row])
	case c.Text != nil:
		return false
	case kind == parquet.Double:
		v.Double(c.Values[row])
	case c.integer:
		n, err := strconv.ParseInt(c.Cells[row], 10, 64)
		v.Int64(n)
		return err == nil
	default: // integers with missing values
		v.Int64(int64(c.Values[row]))
		return c.Values[row] == math.Trunc(c.Values[row])
	}
	return true
}

func (p *parquetWriter) close() error {
	if err := p.file.OptionalGroup(p.values); err != nil {
		return err
	}
	return p.file.Close()
}
