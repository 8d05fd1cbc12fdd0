package tracer_test

import (
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type count int

type rows struct {
	N     count         `drey:"n"`
	City  model.Groups  `drey:"city"`
	Price tensor.Value  `drey:"price,standardise"`
	Place tensor.Value  `drey:"place,index=4"`
	None  model.Groups  `drey:"none,optional"`
	Age   model.Partial `drey:"age,standardise"`
	Y     tensor.Value  `drey:"y,optional"`
}

func sales(c *model.Context, d rows) {
	tau := c.Sample("tau", dist.HalfNormal(1))
	a := c.Plate("city", d.City.Len()).Sample("a", dist.Normal(0, tau))
	e := c.Plate("place", 4).Sample("e", dist.Normal(0, 1))
	c.Conditional("e", dist.Normal(0, tau))
	eta := a.At(d.City).Add(e.At(d.Place)).Add(d.Price).Add(c.Impute("age", dist.Normal(0, 1), d.Age))
	if d.None.IsValid() {
		eta = eta.Neg()
	}
	c.Plate("row", int(d.N)).Observe("y", dist.Normal(eta, 1), d.Y)
}

func data() model.Data {
	return model.Data{"n": 3, "city": []string{"Wien", "Graz", "Wien"}, "price": []float64{1, 2, 4}, "place": []int{0, 3, 1}, "y": []any{1, 2.5, 3}, "age": []any{30, nil, 50}}
}

// connected returns the model function of a program that serves f, and a function that stops it.
func connected(t *testing.T, d *tracer.Description, f model.Function, load func() (model.Data, error)) *tracer.Client {
	t.Helper()
	questions, ask := io.Pipe()
	answer, answers := io.Pipe()
	done := make(chan error, 1)
	d.Data = f.Data()
	go func() { done <- tracer.ServeOn(questions, answers, d, f, load) }()
	c, err := tracer.Connect(answer, ask, tracer.Files{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = ask.Close()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return c
}

// TestSamePrograms checks that a model traced in another process has the same programs, manifest and columns as in this
// one.
func TestSamePrograms(t *testing.T) {
	f := model.FunctionOf(sales)
	c := connected(t, &tracer.Description{}, f, nil)
	for _, p := range []model.Precision{model.F64, model.F32, model.Mixed} {
		here, err := f.New(p, "sales", data())
		if err != nil {
			t.Fatal(err)
		}
		there, err := c.Function.New(p, "sales", data())
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(here.Columns, there.Columns) || !reflect.DeepEqual(here.Notes, there.Notes) {
			t.Errorf("%s: other columns", p)
		}
		options := model.Options{Init: model.InitMedian, Given: []string{"tau"}, AllRows: true, Own: []string{"e"}}
		want, err := model.Compile(here, options)
		if err != nil {
			t.Fatal(err)
		}
		got, err := model.Compile(there, options)
		if err != nil {
			t.Fatal(err)
		}
		same(t, want, got)
		prior, err := model.CompilePrior(there)
		if err != nil {
			t.Fatal(err)
		}
		sameProgram(t, "prior", want.Prior, prior.Prior)
		wantL, err := want.LogLikelihood(here)
		if err != nil {
			t.Fatal(err)
		}
		gotL, err := got.LogLikelihood(there)
		if err != nil {
			t.Fatal(err)
		}
		sameProgram(t, "log likelihood", wantL, gotL)
	}
}

// TestIndicesBeyond checks that the model's process knows the range of index columns, although it does not have their
// values.
func TestIndicesBeyond(t *testing.T) {
	c := connected(t, &tracer.Description{}, model.FunctionOf(func(c *model.Context, d rows) {
		a := c.Plate("city", d.City.Len()).Sample("a", dist.Normal(0, 1))
		c.Observe("y", dist.Normal(a.At(d.Place), 1), d.Y)
	}), nil)
	m, err := c.Function.New(model.F64, "wrong", data())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := model.Compile(m, model.Options{}); err == nil || !strings.Contains(err.Error(), "\"place\" has indices up to 3") {
		t.Errorf("cities by place: %v", err)
	}
}

// TestRows checks that the same holds for predictions for new rows, with new groups.
func TestRows(t *testing.T) {
	f := model.FunctionOf(sales)
	c := connected(t, &tracer.Description{}, f, nil)
	var programs []*tensor.Func
	for _, f := range []model.Function{f, c.Function} {
		m, err := f.New(model.F64, "sales", data())
		if err != nil {
			t.Fatal(err)
		}
		b, err := model.Compile(m, model.Options{})
		if err != nil {
			t.Fatal(err)
		}
		drawn := map[string]model.SiteInfo{}
		for _, s := range b.Manifest.Sites {
			drawn[s.Name] = s
		}
		m, err = m.WithRows(model.Data{"n": 2, "city": []string{"Linz", "Wien"}, "price": []int{3, 3}, "place": []int{0, 0}, "age": []any{nil, 40}}, true)
		if err != nil {
			t.Fatal(err)
		}
		if b, err = model.CompilePredictions(m, drawn, true); err != nil {
			t.Fatal(err)
		}
		programs = append(programs, b.Predictive)
	}
	sameProgram(t, "predictions", programs[0], programs[1])
}

func same(t *testing.T, want, got *model.Bundle) {
	t.Helper()
	if !reflect.DeepEqual(want.Manifest, got.Manifest) || !reflect.DeepEqual(want.Supports, got.Supports) || want.Digest != got.Digest {
		t.Errorf("another manifest:\n%+v\n%+v", want.Manifest, got.Manifest)
	}
	w, g := reflect.ValueOf(*want), reflect.ValueOf(*got)
	for i := range w.NumField() {
		if f, ok := w.Field(i).Interface().(*tensor.Func); ok && w.Type().Field(i).Name != "Prior" { // which CompilePrior has
			sameProgram(t, w.Type().Field(i).Name, f, g.Field(i).Interface().(*tensor.Func))
		}
	}
}

func sameProgram(t *testing.T, name string, want, got *tensor.Func) {
	t.Helper()
	if got == nil || want.Digest() != got.Digest() || !reflect.DeepEqual(want.In, got.In) || !reflect.DeepEqual(want.Out, got.Out) {
		t.Errorf("%s is another program", name)
	}
}

// TestData checks that data in the program's code arrive unchanged, with the locations and reasons that messages cite.
func TestData(t *testing.T) {
	f := model.FunctionOf(sales)
	given := data()
	given["price"] = model.Array{Shape: []int{3}, Text: []string{"1", "dear", "3"}, NotNumber: errors.New("line 3 is dear")}
	given["place"] = model.Array{Shape: []int{3}, I64: []int64{0, 9, 1}, Place: func(i int) string { return "line " + string(rune('1'+i)) }}
	c := connected(t, &tracer.Description{}, f, func() (model.Data, error) { return given, nil })
	loaded, err := c.Load()
	if err != nil {
		t.Fatal(err)
	}
	_, want := f.New(model.F64, "sales", given)
	_, got := c.Function.New(model.F64, "sales", loaded)
	if want == nil || got == nil || want.Error() != got.Error() || !strings.Contains(got.Error(), "line 2 = 9") || !strings.Contains(got.Error(), "line 3 is dear") {
		t.Errorf("%v, want %v", got, want)
	}
	given["age"] = &model.MissingError{Err: errors.New("row 2 is missing"), Known: model.Array{Shape: []int{2}, I64: []int64{1, 2}}}
	given["city"] = model.Array{Shape: []int{3}, I64: []int64{2, 1, 2}, Called: []string{"Wien", "Graz", "Wien"}, Note: "codes"}
	given["price"], given["place"] = []bool{true, false, false}, [][]float64{{1}, {2}, {3}}
	if loaded, err = c.Load(); err != nil {
		t.Fatal(err)
	}
	if got, ok := loaded["age"].(*model.MissingError); !ok || got.Error() != "row 2 is missing" || !reflect.DeepEqual(got.Known.I64, []int64{1, 2}) {
		t.Errorf("%+v", loaded["age"])
	}
	if got := loaded["city"].(model.Array); !reflect.DeepEqual(got.Called, []string{"Wien", "Graz", "Wien"}) || got.I64[0] != 2 || got.Note != "codes" {
		t.Errorf("%+v", got)
	}
	if got := loaded["place"].(model.Array); !reflect.DeepEqual(got.Shape, []int{3, 1}) || !reflect.DeepEqual(got.F64, []float64{1, 2, 3}) {
		t.Errorf("%+v", got)
	}
}

// TestErrors checks that a model's errors are reported as in its own process.
func TestErrors(t *testing.T) {
	f := model.FunctionOf(func(c *model.Context, _ struct{}) { panic("no model today") })
	c := connected(t, &tracer.Description{}, f, nil)
	m, err := c.Function.New(model.F64, "none", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := model.Compile(m, model.Options{}); err == nil || !strings.Contains(err.Error(), "tracer_test.go") || !strings.Contains(err.Error(), "no model today") {
		t.Errorf("%v", err)
	}
	type wrong struct {
		N string `drey:"n"`
	}
	f = model.FunctionOf(func(*model.Context, wrong) {})
	c = connected(t, &tracer.Description{}, f, nil)
	_, want := f.New(model.F64, "none", nil)
	_, got := c.Function.New(model.F64, "none", nil)
	if schema := new(model.SchemaError); !errors.As(got, &schema) || got.Error() != want.Error() {
		t.Errorf("%v, want %v", got, want)
	}
}
