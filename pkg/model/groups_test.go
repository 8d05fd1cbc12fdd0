package model_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type visits struct {
	City   model.Groups `drey:"city"`
	Guide  model.Groups `drey:"guide,optional"`
	Visits tensor.Value `drey:"visits,optional"`
}

// TestGroupNamesAreCoordinates: plates and dimensions that are called as the column is have its names; others don't.
func TestGroupNamesAreCoordinates(t *testing.T) {
	m, err := model.New("visits", tensor.F64, func(c *model.Context, d visits) {
		c.Sample("level and slope", dist.ToEvent(dist.Normal([]float64{0, 0, 0}, 1), 1))
		c.Plate("other", d.Guide.Len()).Sample("c", dist.Normal(0, 1))
		a := c.Plate("city", d.City.Len()).Sample("a", dist.Normal(0, 1))
		c.Plate("town", d.City.Len(), model.Coords(d.City.Names()...)).Sample("b", dist.Normal(0, 1))
		c.Plate("row", d.City.Dim(0)).Observe("visits", dist.Normal(a.At(d.City), 1), d.Visits)
	}, model.Data{"city": []string{"Wien", "Graz", "Wien"}, "guide": []string{"a", "b", "c"}, "visits": []int{1, 2, 3}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for dim, want := range map[string]string{"city": "Graz Wien", "town": "Graz Wien", "row": ""} {
		if got := strings.Join(b.Manifest.Coords[dim], " "); got != want {
			t.Errorf("coords of %s: %q, want %q", dim, got, want)
		}
	}
	if notes := m.Unnamed(&b.Manifest); len(notes) != 1 || !strings.Contains(notes[0], `the elements of "c" are numbered, not labelled: if they are the groups of "guide"`) {
		t.Errorf("notes %q", notes)
	}
	m, err = model.New("rows", tensor.F64, func(c *model.Context, d visits) {
		c.Plate("row", d.City.Dim(0)).Observe("visits", dist.Normal(c.Sample("a", dist.Normal(0, 1)), 1), d.Visits)
	}, model.Data{"city": []string{"Wien", "Graz", "Wien"}, "guide": []string{"a", "b", "a"}, "visits": []int{1, 2, 3}})
	if err != nil {
		t.Fatal(err)
	}
	if b, err = model.Compile(m, model.Options{}); err != nil {
		t.Fatal(err)
	}
	if notes := m.Unnamed(&b.Manifest); len(notes) != 0 {
		t.Errorf("notes %q, where no dimension has the groups", notes)
	}
}

func TestOneHot(t *testing.T) {
	m, b := compile(t, func(c *model.Context, d visits) {
		c.Sample("x", dist.Normal(0, 1))
		c.Deterministic("dummies", d.City.OneHot())
	}, model.Data{"city": []string{"b", "a", "c"}})
	out := run(t, m, b.Constrain, []*tensor.Array{f64s(0)})
	want := []float64{0, 1, 0, 1, 0, 0, 0, 0, 1}
	for i, x := range out[1].Float64s() {
		if x != want[i] {
			t.Fatalf("%v, want %v", out[1].Float64s(), want)
		}
	}
}

type contracts struct {
	Since tensor.Value  `drey:"since,date"`
	Until model.Partial `drey:"until,date"`
}

// TestFill: a contract that still runs has lasted until a day that the model names.
func TestFill(t *testing.T) {
	lasted := func(c *model.Context, d contracts) {
		c.Sample("x", dist.Normal(0, 1))
		c.Deterministic("days", d.Until.Fill("2024-03-01").Sub(d.Since))
		c.Deterministic("runs", d.Until.Known().Not())
	}
	m, b := compile(t, lasted, model.Data{"since": []string{"2024-01-01", "2024-02-28"}, "until": []string{"2024-01-31", ""}})
	out := run(t, m, b.Constrain, []*tensor.Array{f64s(0)})
	if days, runs := out[1].Float64s(), out[2].Float64s(); !slices.Equal(days, []float64{30, 2}) || !slices.Equal(runs, []float64{0, 1}) {
		t.Errorf("%v days, runs: %v", days, runs)
	}
	for _, rows := range []model.Data{{"since": []string{"2024-02-01"}}, {"since": []string{"2024-02-01"}, "until": []any{nil}}} { // what isn't there is unknown
		other, err := m.WithRows(rows, false)
		if err != nil {
			t.Fatal(err)
		}
		if got := other.Columns[1].Array().Float64s(); len(got) != 1 || got[0] == got[0] {
			t.Errorf("%v: until is %v", rows, got)
		}
	}
	m, err := model.New("m", tensor.F64, func(c *model.Context, d struct {
		X model.Partial
	}) {
		c.Deterministic("y", d.X.Fill("2024-03-01"))
	}, model.Data{"x": []any{nil, 1}})
	if err == nil {
		_, err = model.Compile(m, model.Options{})
	}
	wantError(t, err, `column "x" is filled with the text "2024-03-01", which requires dates`)
}
