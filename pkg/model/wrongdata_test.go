package model_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestWrongData: data that don't fit the model's struct, and structs that no data fit.
func TestWrongData(t *testing.T) {
	with := func(name string, x any) model.Data {
		data := shopsData()
		if data[name] = x; x == nil {
			delete(data, name)
		}
		return data
	}
	nothing := func(*model.Context, shops) {}
	for _, c := range []struct {
		name string
		err  error
		want []string
	}{
		{"a column that isn't there", complaint(t, nothing, with("age", nil)), []string{`data "age" is missing`}},
		{"a gap in a column without gaps", complaint(t, nothing, with("age", []float64{1, math.NaN(), 3, 4})), []string{"age[1] is NaN", "model.Partial"}},
		{"infinity", complaint(t, nothing, with("age", []float64{1, math.Inf(1), 3, 4})), []string{"age[1] is +Inf", `"infinite" allows it`}},
		{"a word among numbers", complaint(t, nothing, with("age", []any{1.0, "young", 3.0, 4.0})), []string{`age[1]: "young"`, "not a number"}},
		{"half a cigarette", complaint(t, nothing, with("smokes", []float64{0, 0.5, 1, 1})), []string{"smokes[1] = 0.5 is not an integer"}},
		{"an unknown level", complaint(t, nothing, with("taste", []string{"good", "so-so", "bad", "fair"})), []string{"taste[1]", `no group is called "so-so"`, "levels="}},
		{"rows of two lengths", complaint(t, nothing, with("x", [][]float64{{1, 2}, {3}})), []string{"x[1,0]", "a row of 1 elements among rows of 2"}},
		{"a misspelt column", complaint(t, func(*model.Context, struct {
			Income tensor.Value `drey:"income"`
		}) {
		}, model.Data{"incme": []float64{1}}), []string{`data "incme"`, `did you mean "income"?`}},
		{"indices from 1", complaint(t, func(*model.Context, struct {
			J int          `drey:"J"`
			S tensor.Value `drey:"s,index=J"`
		}) {
		}, model.Data{"J": 3, "s": []int{1, 2, 3}}), []string{"s[2] = 3 is outside 0 … 2", "subtract 1"}},
		{"a field without a tag", complaint(t, func(*model.Context, struct{ HomeTeam tensor.Value }) {}, nil), []string{`data "home_team" is missing`}},
		{"a matrix without a column", complaint(t, func(*model.Context, struct {
			X tensor.Value `drey:"x,columns=age|sice"`
		}) {
		}, model.Data{"age": []float64{1, 2}, "size": []float64{3, 4}}), []string{`data "sice" is missing`, `did you mean "sice"?`}},
		{"a matrix with names", complaint(t, func(*model.Context, struct {
			X tensor.Value `drey:"x,columns=age|city"`
		}) {
		}, model.Data{"age": []float64{1, 2}, "city": []string{"Linz", "Graz"}}), []string{`data "city"`, "not a number"}},
		{"a matrix of columns of two lengths", complaint(t, func(*model.Context, struct {
			X tensor.Value `drey:"x,columns=age|size"`
		}) {
		}, model.Data{"age": []float64{1, 2}, "size": 3}), []string{`data "size" have the shape []`, "a number a row"}},
		{"a field of floats", complaint(t, func(*model.Context, struct {
			Y []float64 `drey:"y"`
		}) {
		}, nil), []string{"field Y", "[]float64", "want tensor.Value"}},
		{"levels of numbers", complaint(t, func(*model.Context, struct {
			Y tensor.Value `drey:"y,levels=a|b"`
		}) {
		}, nil), []string{"field Y", "levels=a|b", "model.Groups"}},
	} {
		t.Run(c.name, func(t *testing.T) { wantError(t, c.err, c.want...) })
	}
}

// TestNothingToObserve: an optional column that the data call otherwise is named where the model needs it.
func TestNothingToObserve(t *testing.T) {
	fn := func(c *model.Context, d struct {
		X tensor.Value `drey:"x"`
		Y tensor.Value `drey:"yield,optional"`
	}) {
		c.Observe("y", dist.Normal(c.Sample("a", normal01()).Mul(d.X), 1), d.Y)
	}
	wantError(t, complaint(t, fn, model.Data{"x": []float64{1, 2}, "y": []float64{1, 2}}), `site "y"`, "missing from the data: yield")
}
