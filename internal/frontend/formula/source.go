package formula

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Source is a formula as a program in Go.
type Source struct {
	Main []byte // main.go, not yet formatted
	// Table is a CSV file for it, which is called File; nil where it reads the data's own. Why says how they differ, after a colon.
	Table     []byte
	File, Why string
}

// Source writes the model that the formula has for some data, whose file has a name. With table it gets a table of its own in any case.
func (f *Formula) Source(data model.Data, file string, table bool) (Source, error) {
	b, err := f.build(data, tensor.F64)
	if err != nil {
		return Source{}, err
	}
	out := Source{Why: b.omitted, File: file}
	var w strings.Builder
	fields := ""
	for _, c := range b.columns {
		tag, err := c.tag()
		if err != nil {
			return Source{}, err
		}
		fields += fmt.Sprintf("%s %s `drey:%q`\n", c.ident, map[dataset.Kind]string{dataset.Numbers: "tensor.Value", dataset.Groups: "model.Groups", dataset.Partial: "model.Partial"}[c.field.Kind], tag)
		if c.derive != nil {
			out.Why = strings.TrimPrefix(out.Why+"; a column "+c.field.Name+" added", "; ")
		}
	}
	if out.Why != "" {
		out.Why, table = ": "+out.Why, true
	}
	if table {
		for _, c := range b.columns {
			c.ordered = c.ordered || c.hasCustomOrder() && c.field.Levels != nil // a CSV file doesn't carry their order
			if _, err := c.tag(); err != nil {
				return Source{}, err
			}
		}
		out.Table, out.File = b.csv(), "rows.csv"
	}
	body, options := strings.Join(b.lines, "\n"), ""
	if rate := f.TargetAccept(); rate != 0 {
		options = ", drey.TargetAccept(" + formatNumber(rate) + ")"
	}
	w.WriteString("// This model began as a formula. Change it as you like, then: drey run .\n//\n")
	for line := range strings.Lines(f.Text) {
		fmt.Fprintf(&w, "//\t%s\n", strings.TrimSpace(oneLine(line)))
	}
	fmt.Fprintf(&w, "package main\n\nimport (\n%q\n", module)
	for _, name := range b.packages() {
		fmt.Fprintf(&w, "%q\n", module+"/pkg/"+name)
	}
	fmt.Fprintf(&w, ")\n\n// Rows are the data: a field a column.\ntype Rows struct {\n%s}\n\n", fields)
	fmt.Fprintf(&w, "// Model declares the parameters with their priors, adds the terms up, and observes the outcome.\nfunc Model(c *model.Context, d Rows) {\n%s\n}\n\n", body)
	fmt.Fprintf(&w, "func main() { drey.Main(Model, drey.Name(%q), drey.DataFile(%q)%s) }\n", f.Name(), out.File, options)
	out.Main = []byte(w.String())
	return out, nil
}

// packages returns the names of drey's packages that the model's data and function use.
func (b *builder) packages() []string {
	body := statementsOf(strings.Join(b.lines, "\n"))
	numbers := slices.ContainsFunc(b.columns, func(c *column) bool { return c.field.Kind == dataset.Numbers })
	return slices.DeleteFunc([]string{"dist", "gp", "model", "regress", "tensor"}, func(name string) bool {
		return name != "model" && !(name == "tensor" && numbers) && !slices.ContainsFunc(body, func(a assignment) bool { return a.value.mentions(name) })
	})
}

const module = "github.com/drey-sampler/drey"

// tag returns that of a column's field.
func (c *column) tag() (string, error) {
	f := c.field
	if strings.ContainsAny(f.Name, ",`") {
		return "", fmt.Errorf("a field in Go can't name the column %q, which has a comma or a backtick: give the table one with another name", f.Name)
	}
	parts := []string{f.Name}
	for option, has := range map[string]bool{"optional": f.Optional, "date": f.Scaling.Date, "log": f.Scaling.Log, "groups=" + f.Index: f.Index != ""} {
		if has {
			parts = append(parts, option)
		}
	}
	slices.Sort(parts[1:])
	plain := !slices.ContainsFunc(f.Levels, func(level string) bool { return strings.ContainsAny(level, ",|`") })
	if f.Levels != nil && plain {
		parts = append(parts, "levels="+strings.Join(f.Levels, "|"))
	} else if c.ordered {
		return "", fmt.Errorf("a field in Go can't list the levels of %q, which have commas or backticks: give them other names", f.Name)
	}
	return strings.Join(parts, ","), nil
}

// csv writes the columns as they were given.
func (t *modelFrame) csv() []byte {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	cells := make([]string, len(t.columns))
	for row := -1; row < t.rows; row++ {
		for k, c := range t.columns {
			if cells[k] = c.field.Name; row >= 0 {
				cells[k] = c.cell(row)
			}
		}
		_ = w.Write(cells) // to memory
	}
	w.Flush()
	return out.Bytes()
}

func (c *column) cell(row int) string {
	switch a := c.data; {
	case c.levels != nil:
		return c.levels[int(c.numbers[row])]
	case a.Text != nil:
		return a.Text[row]
	case c.field.Scaling.Date && a.Called != nil:
		return a.Called[row]
	case a.I64 != nil:
		return strconv.FormatInt(a.I64[row], 10)
	case math.IsNaN(a.F64[row]):
		return ""
	default:
		return strconv.FormatFloat(a.F64[row], 'g', -1, 64)
	}
}
