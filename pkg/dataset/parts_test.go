package dataset_test

import (
	"bytes"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// inParts are data in memory, cut after some rows.
type inParts struct {
	data model.Data // of Arrays
	cuts []int      // rows of the parts
}

func (p inParts) Rows() []int { return p.cuts }

func (p inParts) Part(i int, names []string) (model.Data, error) {
	first := 0
	for _, n := range p.cuts[:i] {
		first += n
	}
	if names == nil {
		names = slices.Collect(maps.Keys(p.data))
	}
	out := model.Data{}
	for _, name := range names {
		x := p.data[name]
		gaps, missing := x.(*model.MissingError)
		if missing {
			x = gaps.Known
		}
		a := x.(model.Array)
		row := tensor.NumElements(a.Shape[1:])
		from, to := first*row, (first+p.cuts[i])*row
		b := a
		b.Shape = append([]int{p.cuts[i]}, a.Shape[1:]...)
		if a.Place != nil {
			b.Place = func(i int) string { return a.Place(from + i) }
		}
		if a.F64 != nil {
			b.F64 = a.F64[from:to]
		}
		if a.I64 != nil {
			b.I64 = a.I64[from:to]
		}
		if a.Text != nil {
			b.Text = a.Text[from:to]
		}
		if a.Bool != nil {
			b.Bool = a.Bool[from:to]
		}
		if out[name] = b; missing && (slices.ContainsFunc(b.F64, math.IsNaN) || slices.Contains(b.Text, "")) {
			out[name] = &model.MissingError{Err: errors.New("missing"), Known: b}
		}
	}
	return out, nil
}

type sales struct {
	City   model.Groups  `drey:"city"`
	Year   model.Groups  `drey:"year"`
	Home   model.Groups  `drey:"home,groups=team"`
	Away   model.Groups  `drey:"away,groups=team"`
	Shop   tensor.Value  `drey:"shop,index=S"`
	Floor  tensor.Value  `drey:"floor,index=3"`
	S      int           `drey:"S"`
	Day    tensor.Value  `drey:"day,date"`
	Begun  tensor.Value  `drey:"begun,date"`
	Ended  model.Partial `drey:"ended,date"`
	Feast  model.Groups  `drey:"feast,missing=none"`
	Price  tensor.Value  `drey:"price,log,standardise"`
	X      tensor.Value  `drey:"x,standardise"`
	Age    model.Partial `drey:"age,centre"`
	Open   tensor.Value  `drey:"open,dtype=bool"`
	Size   tensor.Value  `drey:"size,columns=width|price|height,standardise"`
	Unused tensor.Value  `drey:"unused,optional"`
	Y      tensor.Value  `drey:"y"`
}

// someSales returns so many rows of everything that a model can ask for.
func someSales(rows int, rng *rand.Rand) model.Data {
	data := model.Data{}
	array := func(name string, per int, a model.Array) {
		a.Shape = []int{rows}
		if per > 1 {
			a.Shape = []int{rows, per}
		}
		a.Place = func(i int) string { return name + " at " + string(rune('a'+i%26)) }
		data[name] = a
	}
	texts := func(of ...string) []string {
		out := make([]string, rows)
		for i := range out {
			out[i] = of[rng.IntN(len(of))]
		}
		copy(out, of) // each occurs
		return out
	}
	numbers := func(n int) []float64 {
		out := make([]float64, n)
		for i := range out {
			out[i] = rng.ExpFloat64()
		}
		return out
	}
	years, floors, truths := make([]int64, rows), make([]int64, rows), make([]bool, rows)
	for i := range rows {
		years[i], floors[i], truths[i] = int64(1990+rng.IntN(20)), int64(rng.IntN(3)), rng.IntN(2) == 0
	}
	array("CITY", 1, model.Array{Text: texts("Wien", "Graz", "Linz")})
	array("year", 1, model.Array{I64: years})
	array("home", 1, model.Array{Text: texts("a", "b", "c")})
	array("away", 1, model.Array{Text: texts("b", "d")})
	array("shop", 1, model.Array{Text: texts("north", "south")})
	array("floor", 1, model.Array{I64: floors})
	array("day", 1, model.Array{Text: texts("2024-03-31", "2024-02-01", "2025-01-01")})
	array("begun", 1, model.Array{Text: texts("2024-03-31 12:00", "2024-01-31")})
	array("ended", 1, model.Array{Text: texts("2024-03-31", "", "2024-01-15")})
	array("feast", 1, model.Array{Text: texts("", "", "Easter")})
	array("price", 1, model.Array{F64: numbers(rows)})
	array("x", 3, model.Array{F64: numbers(3 * rows)})
	array("age", 1, model.Array{F64: numbers(rows)})
	array("open", 1, model.Array{Bool: truths})
	array("y", 1, model.Array{F64: numbers(rows)})
	array("Width", 1, model.Array{F64: numbers(rows)})
	array("height", 1, model.Array{I64: years})
	array("other", 1, model.Array{F64: numbers(rows)})
	age := data["age"].(model.Array)
	age.F64[rows-1], age.F64[rows/2] = math.NaN(), math.NaN()
	for _, name := range []string{"age", "ended", "feast"} {
		data[name] = &model.MissingError{Err: errors.New("missing"), Known: data[name].(model.Array)}
	}
	return data
}

func sold(c *model.Context, d sales) {
	a := c.Plate("city", d.City.Len()).Sample("a", dist.Normal(0, 1))
	b := c.Plate("team", d.Home.Len()).Sample("b", dist.Normal(0, 1))
	rows := c.Plate("row", d.Y.Dim(0))
	age := rows.Impute("age", dist.Normal(0, 1), d.Age)
	rows.Observe("y", dist.Normal(a.At(d.City).Add(b.At(d.Home)).Sub(b.At(d.Away)).Add(age), 1), d.Y)
}

// TestPartsAreTheWhole: data in parts make the model that they make in memory, and their parts its columns.
func TestPartsAreTheWhole(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, precision := range []model.Precision{model.F64, model.F32, model.Mixed} {
		for _, cuts := range [][]int{{9}, {3, 6}, {0, 4, 1, 0, 1, 8, 0}, {500, 400, 300}} {
			rows := 0
			for _, n := range cuts {
				rows += n
			}
			data := someSales(rows, rng)
			want, err := model.NewIn(precision, "sales", sold, data)
			if err != nil {
				t.Fatal(err)
			}
			got, err := model.FunctionOf(sold).NewOfParts(precision, "sales", inParts{data, cuts})
			if err != nil {
				t.Fatal(err)
			}
			elements := make([][]byte, len(want.Columns))
			for i := range cuts {
				if cuts[i] == 0 {
					continue
				}
				columns, err := got.PartColumns(i)
				if err != nil {
					t.Fatal(err)
				}
				for k, c := range columns {
					elements[k] = append(elements[k], c.Bytes...)
				}
			}
			for k, c := range want.Columns {
				part := got.Columns[k]
				if len(part.Bytes) > 0 || !bytes.Equal(elements[k], c.Bytes) {
					t.Errorf("%s, parts of %v: other elements of %s", precision, cuts, c.Name)
				}
				if part.Bytes = c.Bytes; !reflect.DeepEqual(part, c) {
					t.Errorf("%s, parts of %v: column %s of %s%v with %v, want %s%v with %v", precision, cuts, c.Name, part.DType, part.Shape, part.Transform, c.DType, c.Shape, c.Transform)
				}
			}
			if !reflect.DeepEqual(got.Statics, want.Statics) || !slices.Equal(got.Notes, want.Notes) {
				t.Errorf("%v and %q, want %v and %q", got.Statics, got.Notes, want.Statics, want.Notes)
			}
			a, err := model.Compile(want, model.Options{})
			if err != nil {
				t.Fatal(err)
			}
			b, err := model.Compile(got, model.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if a.Digest != b.Digest || !reflect.DeepEqual(a.Manifest, b.Manifest) {
				t.Errorf("%s, parts of %v: another program", precision, cuts)
			}
		}
	}
}

// TestWrongParts: what is wrong in a later part is an error that says where.
func TestWrongParts(t *testing.T) {
	cuts := []int{10, 10}
	for _, c := range []struct {
		name string
		harm func(model.Data)
		want string
	}{
		{"a missing column", func(d model.Data) { delete(d, "y") }, `data "y" is missing`},
		{"an index", func(d model.Data) { d["floor"].(model.Array).I64[15] = 3 }, "floor at p = 3 is outside 0 … 2"},
		{"a group", func(d model.Data) {
			a := d["year"].(model.Array)
			a.F64, a.I64 = make([]float64, 20), nil
			a.F64[17] = math.NaN()
			d["year"] = a
		}, "year at r is NaN"},
		{"a date", func(d model.Data) { d["day"].(model.Array).Text[12] = "soon" }, `day at m is "soon"`},
		{"a logarithm", func(d model.Data) { d["price"].(model.Array).F64[11] = 0 }, "price at l is 0, which has no logarithm"},
		{"an infinity", func(d model.Data) { d["x"].(model.Array).F64[11] = math.Inf(1) }, "x at l is +Inf, and with it the data have no mean"},
		{"a number", func(d model.Data) { d["y"].(model.Array).F64[19] = math.Inf(1) }, "y at t is +Inf"},
		{"no spread", func(d model.Data) { clear(d["x"].(model.Array).F64) }, "standard deviation is 0"},
		{"no column", func(d model.Data) { clear(d); d["z"] = model.Array{Shape: []int{20}, F64: make([]float64, 20)} }, `data "city" is missing`},
	} {
		t.Run(c.name, func(t *testing.T) {
			data := someSales(20, rand.New(rand.NewPCG(3, 4)))
			c.harm(data)
			m, err := model.FunctionOf(sold).NewOfParts(model.F64, "sales", inParts{data, cuts})
			for i := 0; err == nil && i < len(cuts); i++ {
				_, err = m.PartColumns(i)
			}
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v, want %s", err, c.want)
			}
		})
	}
}
