package cli

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// runData is what export --data prints, with ArviZ's names.
type runData struct {
	Observed map[string]array `json:"observed_data"`
	Constant map[string]array `json:"constant_data"`
	Note     string           `json:"note,omitempty"` // why it isn't known what the sites observed
}

// array is an array of data in JSON.
type array struct {
	Shape  []int               `json:"shape"`
	DType  store.DType         `json:"dtype,omitempty"` // none for text
	Dims   []string            `json:"dims,omitempty"`
	Coords map[string][]string `json:"coords,omitempty"`
	Values any                 `json:"values"` // row-major
}

func (f *exportFlags) checkData() error {
	if (f.format != "" && f.format != "json") || f.stats || f.names != "" || len(f.sites) > 0 || f.phase != store.Sampling.String() {
		return usage("export: --data writes JSON, and of the flags only --to goes with it")
	}
	return nil
}

// exportData writes the data of a run.
func (c *command) exportData(at place, to string) error {
	run, err := store.ReadRun(at.dir)
	if err != nil {
		return asUsage(err)
	}
	out := runData{Observed: map[string]array{}, Constant: map[string]array{}}
	observed, columns, err := c.dataOf(at, run, &out.Note)
	if err != nil {
		return fmt.Errorf("%s: %w", at.run, err)
	}
	for _, o := range observed {
		out.Observed[o.Site.Name] = array{dimensions(o.Site.Shape), o.Site.DType, o.Site.Dims, o.Site.Coords, floats(o.Values)}
	}
	for i := range columns {
		if col := &columns[i]; col.Err == nil && !isObserved(col, observed) {
			if out.Constant[col.Name], err = arrayOf(col); err != nil {
				return err
			}
		}
	}
	if to == "" {
		return jsonLine(c.Out, out)
	}
	return writeFile(to, func(w io.Writer) error { return jsonLine(w, out) })
}

// dataOf returns what the sites of a run's model observed, or notes why that isn't known, and all columns of the data.
func (c *command) dataOf(at place, run *store.Run, note *string) (observed []loo.Observation, columns datafile.Columns, err error) {
	var source *loo.Source
	var unknown error
	if loo.Kept(run) { // by what was drawn from the prior, too
		source, unknown = loo.FromRun(at.dir, run)
	} else {
		source, unknown = c.likelihood("export", at, run)
	}
	if unknown != nil {
		*note = unknown.Error()
	} else if observed, err = source.Observed(); err != nil {
		return nil, nil, err
	}
	if slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == store.DataFile }) {
		columns, err = datafile.Read(filepath.Join(at.dir, store.DataFile))
	} else if unknown == nil {
		columns = source.Data()
	} else if m, ok, problem := c.reopenText(run, at.dir); problem != nil {
		return nil, nil, problem
	} else if ok {
		columns = m.AllColumns()
		if observed, err = loo.Checked(m); len(observed) > 0 {
			*note = ""
		}
	}
	return observed, columns, err
}

// isObserved reports whether a column holds what a site observed, and nothing else.
func isObserved(col *datafile.Column, observed []loo.Observation) bool {
	values, err := col.Float64s()
	return err == nil && slices.ContainsFunc(observed, func(o loo.Observation) bool {
		return slices.EqualFunc(values, o.Values, func(x, y float64) bool {
			return x == y || math.IsNaN(x) || math.IsNaN(y) || o.Site.DType == store.F32 && float32(x) == float32(y)
		})
	})
}

// arrayOf returns a column as it was given: groups by their names, numbers without what the model did to them.
func arrayOf(col *datafile.Column) (array, error) {
	done, err := model.ParseTransform(col.Done)
	switch {
	case err != nil:
		return array{}, err
	case done != nil:
		return original(col, done), nil
	case col.Groups != nil || col.Strings != nil:
		return array{Shape: dimensions(col.Shape), Values: texts(col.Len(), col.Text)}, nil
	case col.F64 != nil:
		return array{Shape: dimensions(col.Shape), DType: store.F64, Values: floats(col.F64)}, nil
	case col.I64 != nil:
		return array{Shape: dimensions(col.Shape), DType: store.I64, Values: col.I64}, nil
	}
	return array{Shape: dimensions(col.Shape), DType: store.Bool, Values: col.Bool}, nil
}

// original returns a column without what was done to its numbers: dates are text.
func original(col *datafile.Column, done *model.Transform) array {
	out := array{Shape: dimensions(col.Shape), DType: store.F64}
	words := texts(col.Len(), func(i int) string { return done.Original(i, col.F64[i]) })
	values := make([]float64, len(words))
	for i, word := range words {
		var err error
		if values[i], err = strconv.ParseFloat(word, 64); err != nil {
			out.DType, out.Values = "", words
			return out
		}
	}
	out.Values = floats(values)
	return out
}

// dimensions returns a shape that is [] in JSON where it has no dimensions.
func dimensions(shape []int) []int { return append([]int{}, shape...) }

func texts(n int, text func(i int) string) []string {
	out := make([]string, n)
	for i := range out {
		out[i] = text(i)
	}
	return out
}

// floats returns numbers as JSON has them.
func floats(x []float64) []store.Float {
	out := make([]store.Float, len(x))
	for i := range x {
		out[i] = store.Float(x[i])
	}
	return out
}
