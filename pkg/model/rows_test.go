package model_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestRowsWithoutOutcome: other rows need no column that is only observed, and a message names one that the model calculates with.
func TestRowsWithoutOutcome(t *testing.T) {
	fn := func(c *model.Context, d struct {
		X    tensor.Value `drey:"x,columns=size|age"`
		Rent tensor.Value
	}) {
		b := c.Plate("x", d.X.Dim(1)).Sample("b", dist.Normal(0, 1))
		c.Observe("rent", dist.Normal(d.X.Dot(b), 1), d.Rent)
	}
	m, b := compile(t, fn, model.Data{"size": []float64{1, 2, 3}, "age": []float64{5, 4, 3}, "rent": []float64{7, 8, 9}})
	drawn := map[string]model.SiteInfo{"b": *b.Manifest.Site("b")}
	rows, err := m.WithRows(model.Data{"Size": []float64{10, 20}, "age": []float64{50, 40}}, false)
	if err != nil || len(rows.Notes) > 0 {
		t.Fatal(err, rows.Notes)
	}
	p, err := model.CompilePredictions(rows, drawn, false)
	if err != nil {
		t.Fatal(err)
	}
	rent := run(t, rows, p.Predictive, append([]*tensor.Array{f64s(1, 2)}, key(1, 0, 0)...))[0].Float64s()
	if len(rent) != 2 || math.Abs(rent[0]-110) > 6 || math.Abs(rent[1]-100) > 6 {
		t.Errorf("rent %v, want about 110 and 100", rent)
	}
	nothing := &model.MissingError{Err: errors.New("a cell is empty"), Known: model.Array{Shape: []int{2}, F64: []float64{math.NaN(), math.NaN()}}}
	if _, err := m.WithRows(model.Data{"size": []float64{10, 20}, "age": []float64{50, 40}, "rent": nothing}, false); err != nil {
		t.Errorf("an empty outcome: %v", err)
	}
	if _, err := m.WithRows(model.Data{"size": []float64{10, 20}, "rent": []float64{1, 2}}, false); err == nil || !strings.Contains(err.Error(), `data "age" is missing`) {
		t.Errorf("without a column of the matrix: %v", err)
	}
	m, _ = compile(t, Divorce, model.Data{"marriage": []float64{1, 2, 4}, "age": []float64{5, 4, 2}, "divorce": []float64{7, 8, 5}})
	if rows, err = m.WithRows(model.Data{"marriage": []float64{1, 2}}, false); err == nil {
		_, err = model.CompilePredictions(rows, nil, false)
	}
	wantError(t, err, "uses a column that is missing from the data (one of age, divorce)")
}

// TestLongLoopsAreSaid: a Go loop over many steps makes a long program.
func TestLongLoopsAreSaid(t *testing.T) {
	_, b := compile(t, func(c *model.Context, _ none) {
		x, a := c.Sample("x", dist.Normal(0, 1)), c.Sample("a", dist.Normal(0, 1))
		for range 2500 {
			x = x.Mul(a).Add(0.1)
		}
		c.Observe("y", dist.Normal(x, 1), 0.5)
	}, nil)
	if len(b.Notes) != 1 || !strings.Contains(b.Notes[0], "model.Scan") {
		t.Errorf("notes %q", b.Notes)
	}
}

type stars struct {
	X tensor.Value
	Y tensor.Value `drey:"y,optional"`
}

// TestKnownOfNewRows: what new rows bring along tells nothing of them, and where it was to, a note says so.
func TestKnownOfNewRows(t *testing.T) {
	for _, c := range []struct {
		name string
		fn   func(*model.Context, stars)
		want string
	}{
		{"a measurement with an error", func(c *model.Context, d stars) {
			row := c.Plate("star", d.X.Dim(0))
			truth := row.Sample("truth", dist.Normal(0, 1))
			row.Observe("measured", dist.Normal(truth, 0.1), d.X)
			row.Observe("bright", dist.Normal(truth, 1), d.Y)
		}, `have measured, but predictions of bright ignore it: "truth" is drawn`},
		{"a predictor", func(c *model.Context, d stars) {
			row := c.Plate("star", d.X.Dim(0))
			row.Observe("bright", dist.Normal(row.Sample("own", dist.Normal(0, 1)).Add(d.X), 1), d.Y)
		}, ""},
		{"nothing that rows have for themselves", func(c *model.Context, d stars) {
			mean := c.Sample("mean", dist.Normal(0, 1))
			c.Observe("measured", dist.Normal(mean, 0.1), d.X)
			c.Observe("bright", dist.Normal(mean, 1), d.Y)
		}, ""},
	} {
		m, b := compile(t, c.fn, model.Data{"x": []float64{1, 2, 3}, "y": []float64{1, 2, 3}})
		rows, err := m.WithRows(model.Data{"x": []float64{1, 2}}, true)
		if err != nil {
			t.Fatal(err)
		}
		drawn := map[string]model.SiteInfo{}
		for _, s := range b.Manifest.Sites {
			drawn[s.Name] = s
		}
		p, err := model.CompilePredictions(rows, drawn, true)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(p.Notes, "\n"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// TestRowsOfAPart: new rows with a part of the columns of a matrix are rows all the same. Those of the run must not stand in for them.
func TestRowsOfAPart(t *testing.T) {
	m, _ := compile(t, func(c *model.Context, d measures) {
		x := c.Impute("x", dist.MultivariateNormal([]float64{1, 2}, [][]float64{{1, 0.5}, {0.5, 1}}), d.X)
		c.Deterministic("sum", x.Sum(1).Add(c.Sample("a", dist.Normal(0, 1))))
	}, model.Data{"height": []float64{1, 2, 3}, "weight": []float64{1, 2, 4}})
	rows, err := m.WithRows(model.Data{"weight": []float64{5, 6}}, false)
	if err != nil {
		t.Fatal(err)
	}
	if x := rows.Columns[0].Array(); x.Shape[0] != 2 || x.Float64s()[0] == x.Float64s()[0] || x.Float64s()[1] != 5 {
		t.Errorf("%v %v, want two rows without heights", x.Shape, x.Float64s())
	}
	for _, data := range []model.Data{{"colour": []float64{1, 2}}, {"colour": []string{"red"}, "size": []float64{1}}} {
		_, err = m.WithRows(data, false)
		wantError(t, err, "the data have no column of the model (height, weight)", "no other rows to predict")
	}
	whole, _ := compile(t, func(c *model.Context, d struct {
		Y tensor.Value `drey:"y,columns=left|right,optional"`
	}) {
		c.Observe("y", dist.Normal(c.Sample("a", dist.Normal(0, 1)), 1), d.Y)
	}, model.Data{"left": []float64{1, 2, 3}, "right": []float64{1, 2, 4}})
	_, err = whole.WithRows(model.Data{"left": []float64{5, 6}}, false)
	wantError(t, err, `data "right" is missing`)
}
