package dataset_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestOtherColumns: a table may have more columns than a model uses, and names in other capitals; a misspelt name is an error.
func TestOtherColumns(t *testing.T) {
	type schools struct {
		Y     tensor.Value `drey:"y"`
		Sigma tensor.Value `drey:"sigma"`
		Low   tensor.Value `drey:"lower,optional"`
		W     tensor.Value `drey:"w,optional"`
	}
	for _, c := range []struct {
		columns []string
		notes   []string
		err     string
	}{
		{[]string{"y", "sigma"}, nil, ""},
		{[]string{"y", "sigma", "J"}, []string{"columns of the data that the model doesn't use: J"}, ""},
		{[]string{"y", "sigma", "school", "", "sigma2"}, []string{"columns of the data that the model doesn't use: one without a name, school, sigma2"}, ""},
		{[]string{"Y", "sig ma"}, []string{`data "Y" are taken for "y"`, `data "sig ma" are taken for "sigma"`}, ""},
		{[]string{"Y", "Sigma"}, []string{`data "Y" are taken for "y"`, `data "Sigma" are taken for "sigma"`}, ""},
		{[]string{"y", "Y", "sigma"}, []string{"columns of the data that the model doesn't use: Y"}, ""},
		{[]string{"y", "sigma", "lowr"}, nil, `data "lowr" is not a column of the model; did you mean "lower"?`},
		{[]string{"y", "sgma"}, nil, `data "sigma" is missing`},
		{[]string{"y", "SIGMA", "Sigma"}, nil, `data "sigma" is missing`},
		{[]string{"y", "school"}, nil, `data "sigma" is missing`},
		{[]string{"y", "school"}, nil, "the model doesn't use: school"},
		{nil, nil, `data "y" is missing`},
	} {
		data := model.Data{}
		for _, name := range c.columns {
			data[name] = []float64{1, 2}
		}
		m, err := model.New("schools", tensor.F64, func(*model.Context, schools) {}, data)
		if c.err != "" {
			wantError(t, err, c.err)
			continue
		}
		if err != nil {
			t.Errorf("%q: %v", c.columns, err)
			continue
		}
		if !slices.Equal(m.Notes, c.notes) || len(m.Columns) != 2 {
			t.Errorf("%q: notes %q, %d columns", c.columns, m.Notes, len(m.Columns))
		}
	}
}

// TestOtherOutcome: where the data call an optional outcome something else, the error has the columns that nobody takes.
func TestOtherOutcome(t *testing.T) {
	type answers struct {
		Item    model.Groups `drey:"item"`
		Correct tensor.Value `drey:"correct,optional"`
	}
	m, err := model.New("answers", tensor.F64, func(c *model.Context, d answers) {
		c.Observe("correct", dist.Bernoulli(c.Sample("p", dist.Beta(1, 1))), d.Correct)
	}, model.Data{"item": []string{"a", "b"}, "right": []int{1, 0}})
	if err != nil {
		t.Fatal(err)
	}
	_, err = model.Compile(m, model.Options{})
	wantError(t, err, "optional columns missing from the data: correct; columns of the data that the model doesn't use: right")
}

// TestNewRowsWithSimilarName: new rows may lack an outcome of any type, whatever their other columns are called.
func TestNewRowsWithSimilarName(t *testing.T) {
	type trial struct {
		X      tensor.Value `drey:"x"`
		Ym     tensor.Value `drey:"ym"`
		Choice model.Groups `drey:"choice,optional"`
		Score  tensor.Value `drey:"score,optional"` // which the fit lacks too
	}
	x := []float64{1, 2}
	m, err := model.New("trial", tensor.F64, func(*model.Context, trial) {}, model.Data{"x": x, "ym": x, "choice": []string{"a", "b"}})
	if err != nil {
		t.Fatal(err)
	}
	for name, absent := range map[string]string{"tm": "ym", "choices": "choice", "store": "score"} {
		got, err := m.WithRows(model.Data{"x": x, name: x}, false)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if want := fmt.Sprintf("the data have no %q, and %q is not taken for it", absent, name); !slices.Contains(got.Notes, want) {
			t.Errorf("%s: the notes are %q", name, got.Notes)
		}
	}
}
