package statistical

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// The conversion of R's objects to columns. Data frames and lists inside a list become arrays, as in cmdstanr's
// write_stan_json.

// describe names the class or type of an object that is not data.
func (o *rObject) describe() string {
	switch {
	case o == nil:
		return "nothing"
	case o.class() != "":
		return "an object of class " + column.Quote(o.class())
	}
	return cmp.Or(map[int]string{rList: "a list", rPairlist: "a list", rClosure: "a function", rEnvironment: "an environment",
		rComplex: "a complex vector", rRaw: "a raw vector"}[o.kind], "an object of R's type "+strconv.Itoa(o.kind))
}

// columns returns the columns of a data frame, the elements of a plain list, the named columns of a matrix, or else
// the object itself under the given name.
func (o *rObject) columns(name string) (cols column.Columns) {
	if frame := o.is("data.frame"); frame || o.names() != nil && (o.class() == "" || o.is("list")) {
		for i, name := range o.names() {
			c := o.item(i).column(name)
			if !frame && slices.Equal(c.Shape, []int{1}) && o.item(i).dim() == nil {
				c.Shape = nil // R has no scalars; as in RStan, as.array keeps a vector of one element
			}
			if name != "" {
				cols = append(cols, c)
			}
		}
		return cols
	}
	shape, names := o.attribute("dim").numbers, o.attribute("dimnames").item(1)
	if o == nil || o.kind != rInteger && o.kind != rDouble || names == nil || names.kind != rString || len(shape) != 2 ||
		shape[1] != float64(len(names.texts)) || shape[0]*shape[1] != float64(len(o.numbers)) || len(o.numbers) == 0 {
		return column.Columns{o.column(name)}
	}
	rows := len(o.numbers) / len(names.texts)
	for k, name := range names.texts {
		cols = append(cols, numberColumn(name, o.numbers[k*rows:][:rows]))
	}
	return cols
}

// column converts a vector or an array.
func (o *rObject) column(name string) column.Column {
	switch {
	case o != nil && o.unreadable != "":
		return unusableColumn(name, "%s", o.unreadable)
	case o.is("POSIXlt"):
		return unusableColumn(name, "POSIXlt times can't be read: convert them with as.POSIXct")
	case o.is("data.frame"):
		return o.dataMatrix(name)
	case o != nil && o.kind == rList && (o.class() == "" || o.is("list") || o.is("AsIs")):
		return o.stacked(name)
	case o == nil || !slices.Contains([]int{rLogical, rInteger, rDouble, rString}, o.kind):
		return unusableColumn(name, "%s can't be read: make it numbers, logical values, a factor or text", o.describe())
	}
	shape := o.dim()
	if shape == nil {
		return o.vector(name)
	}
	if len(shape) > column.MaxAxes || !column.SizeIs(shape, len(o.numbers)+len(o.texts)) {
		return unusableColumn(name, "its dimensions do not match its length, or are more than %d", column.MaxAxes)
	}
	reordered := *o
	reordered.numbers, reordered.texts = toRowMajor(o.numbers, shape), toRowMajor(o.texts, shape)
	c := reordered.vector(name)
	if c.Err == nil {
		c.Shape = shape
	}
	return c
}

// dim returns the dimensions of an array, and nil for a vector.
func (o *rObject) dim() (shape []int) {
	for _, n := range o.attribute("dim").numbers {
		shape = append(shape, int(max(-1, min(n, 1<<40))))
	}
	return shape
}

// isNumeric reports whether an object holds integers or doubles that stand for themselves or for a factor's levels.
func (o *rObject) isNumeric() bool {
	return o != nil && (o.kind == rInteger || o.kind == rDouble) && !o.is("integer64")
}

// dataMatrix converts a data frame as R's data.matrix does: a factor gives its codes, and a logical column 0 and 1.
func (o *rObject) dataMatrix(name string) column.Column {
	var x []float64
	rows := 0
	for k, member := range o.names() {
		item := o.item(k)
		if !item.isNumeric() && (item == nil || item.kind != rLogical) {
			return unusableColumn(name, "a data frame in a list is a matrix, but its column %s has no numbers: make it a factor", column.Quote(member))
		}
		if k > 0 && len(item.numbers) != rows || len(item.dim()) > 1 && item.dim()[0] != len(item.numbers) {
			return unusableColumn(name, "a data frame in a list is a matrix, but its column %s is no vector: convert it with as.matrix", column.Quote(member))
		}
		x, rows = append(x, item.numbers...), len(item.numbers)
	}
	shape := []int{rows, len(o.names())}
	c := numberColumn(name, toRowMajor(x, shape))
	c.Shape = shape
	return c
}

// stacked converts a list of numeric vectors or arrays of one shape to an array whose first index is the list's.
func (o *rObject) stacked(name string) column.Column {
	var x []float64
	var shape []int
	for k, item := range o.items {
		if !item.isNumeric() || item.is("factor") {
			return unusableColumn(name, "a list can be read only if it holds numbers, but its element %d does not", k+1)
		}
		own := item.dim()
		if own == nil {
			own = []int{len(item.numbers)}
		}
		if k > 0 && !slices.Equal(own, shape) || len(own) >= column.MaxAxes || !column.SizeIs(own, len(item.numbers)) {
			return unusableColumn(name, "a list can be read only if its elements have the same dimensions, but element %d has others", k+1)
		}
		x, shape = append(x, toRowMajor(item.numbers, own)...), own
	}
	c := numberColumn(name, x)
	c.Shape = append([]int{len(o.items)}, shape...)
	return c
}

// toRowMajor reorders the elements of a column-major array.
func toRowMajor[T any](x []T, shape []int) []T {
	if len(x) == 0 {
		return x
	}
	out, at := make([]T, len(x)), column.FortranIndex(shape)
	for i := range out {
		out[i] = x[at(i)]
	}
	return out
}

// vector converts the elements of an object according to its class.
func (o *rObject) vector(name string) (c column.Column) {
	// haven keeps the value labels and user-defined missing values of SPSS, Stata and SAS in attributes.
	codes, values := o.attribute("labels"), o.attribute("na_values")
	labels := codes.attribute("names").texts
	missing := userMissing{numbers: values.numbers, texts: values.texts, between: o.attribute("na_range").numbers}
	switch {
	case o.kind == rString:
		missing.clearTexts(o.texts)
		return labelledText(name, o.texts, zipped(codes.texts, labels))
	case o.kind == rLogical:
		c = column.Column{Name: name, Shape: []int{len(o.numbers)}, Bool: make([]bool, len(o.numbers))}
		for i, x := range o.numbers {
			if c.Bool[i] = x != 0; x != x {
				c.Gaps = append(c.Gaps, i)
			}
		}
	case o.is("factor"):
		return o.factor(name)
	case o.is("Date"):
		return dateColumn(name, o.numbers, 86400, 0)
	case o.is("POSIXct"):
		c = dateColumn(name, o.numbers, 1, 0)
		if zone := o.attribute("tzone").text(); !slices.Contains([]string{"UTC", "Etc/UTC", "GMT"}, zone) {
			c.Note = fmt.Sprintf("column %s of the data: times are in UTC, not in %s", name, cmp.Or(zone, "local time"))
		}
	case o.is("integer64"): // package bit64 stores integers in the bits of doubles
		c = column.Column{Name: name, Shape: []int{len(o.numbers)}, I64: make([]int64, len(o.numbers))}
		for i, x := range o.numbers {
			if c.I64[i] = int64(math.Float64bits(x)); c.I64[i] == math.MinInt64 {
				c.I64[i], c.Gaps = 0, append(c.Gaps, i)
			}
		}
	default:
		missing.clearNumbers(o.numbers)
		c = numberColumn(name, o.numbers)
		if labelNumbers(&c, o.numbers, zipped(codes.numbers, labels)); o.is("difftime") {
			c.SetTimeUnit(o.attribute("units").text())
		}
	}
	return c
}

func (o *rObject) factor(name string) column.Column {
	levels, texts := o.attribute("levels").texts, make([]string, len(o.numbers))
	for i, code := range o.numbers {
		if code < 1 || code > float64(len(levels)) {
			return unusableColumn(name, "row %d has a code that is not a level of the factor", i+1)
		}
		if code == code {
			texts[i] = levels[int(code)-1]
		}
	}
	c := textColumn(name, texts)
	c.AddCategories(slices.DeleteFunc(slices.Clone(levels), func(level string) bool { return level == "" }))
	c.Ordinal = o.is("ordered")
	c.Declared = &dataset.Declaration{Type: dataset.DeclaredFactor, Levels: levels, Contrasts: o.contrasts(len(levels))}
	return c
}

// contrasts returns the contrasts of a factor, or nil if it has the default ones. They are empty if they are neither a
// name nor a finite matrix with a row for each level.
func (o *rObject) contrasts(levels int) *dataset.Contrasts {
	given := o.attribute("contrasts")
	shape := given.dim()
	switch {
	case given.kind == 0:
		return nil
	case given.kind == rString:
		return &dataset.Contrasts{Function: given.text()}
	case len(shape) != 2 || shape[0] != levels || levels == 0 || !column.SizeIs(shape, len(given.numbers)) ||
		slices.ContainsFunc(given.numbers, func(x float64) bool { return math.IsNaN(x) || math.IsInf(x, 0) }):
		return &dataset.Contrasts{}
	}
	c := &dataset.Contrasts{Columns: slices.Collect(slices.Chunk(given.numbers, levels))}
	if names := given.attribute("dimnames").item(1); names != nil && len(names.texts) == len(c.Columns) {
		c.Names = names.texts
	}
	return c
}

// zipped returns a map from keys to the values at the same indices.
func zipped[K comparable](keys []K, values []string) map[K]string {
	out := map[K]string{}
	for i, key := range keys[:min(len(keys), len(values))] {
		out[key] = values[i]
	}
	return out
}
