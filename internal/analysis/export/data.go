package export

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// runData is what export --data prints, with ArviZ's names.
type runData struct {
	Observed map[string]array `json:"observed_data"`
	Constant map[string]array `json:"constant_data"`
	Note     string           `json:"note,omitempty"` // why the observations are unknown
}

// array is an array of data in JSON.
type array struct {
	Shape  []int               `json:"shape"`
	DType  store.DType         `json:"dtype,omitempty"` // absent for text
	Dims   []string            `json:"dims,omitempty"`
	Coords map[string][]string `json:"coords,omitempty"`
	Values any                 `json:"values"` // row-major
}

// arrayOf returns a column as the user gave it: factors as their labels, and numbers untransformed.
func arrayOf(col *datafile.Column) (array, error) {
	done, err := model.ParseTransform(col.Done)
	switch {
	case err != nil:
		return array{}, err
	case done != nil:
		values, words := fitted.Untransformed(col, done)
		if values == nil {
			return array{Shape: dimensions(col.Shape), Values: words}, nil
		}
		return array{Shape: dimensions(col.Shape), DType: store.F64, Values: floats(values)}, nil
	case col.Groups != nil || col.Strings != nil:
		return array{Shape: dimensions(col.Shape), Values: fitted.Texts(col.Len(), col.Text)}, nil
	case col.F64 != nil:
		return array{Shape: dimensions(col.Shape), DType: store.F64, Values: floats(col.F64)}, nil
	case col.I64 != nil:
		return array{Shape: dimensions(col.Shape), DType: store.I64, Values: col.I64}, nil
	}
	return array{Shape: dimensions(col.Shape), DType: store.Bool, Values: col.Bool}, nil
}

// dimensions copies a shape so that an empty one is [] in JSON, not null.
func dimensions(shape []int) []int { return append([]int{}, shape...) }

// floats converts values to the type that encodes NaN and infinities in JSON.
func floats(x []float64) []store.Float {
	out := make([]store.Float, len(x))
	for i := range x {
		out[i] = store.Float(x[i])
	}
	return out
}

// programLabels returns what the program file of a run says about its data, or nothing if the run has none.
func programLabels(in *fitted.Inputs, t *fitted.Table) (dreyfile.Labels, error) {
	if in.Dir == "" || !fitted.Keeps(t.Info, store.ProgramFile) {
		return dreyfile.Labels{}, nil
	}
	labels, err := dreyfile.ReadLabels(filepath.Join(in.Dir, store.ProgramFile))
	if errors.Is(err, fs.ErrNotExist) { // a directory may have been copied in part
		err = nil
	}
	return labels, err
}

// isConstant reports whether a column is complete, and is not only what a site observed.
func isConstant(col *datafile.Column, t *fitted.Table, program dreyfile.Labels) bool {
	return col.Err == nil && (program.Constant[col.Name] || !fitted.IsObserved(col, t.Observed))
}

// WriteData writes the data of a run as one line of JSON.
func WriteData(w io.Writer, in *fitted.Inputs) error {
	t, err := in.Table()
	if err != nil {
		return fmt.Errorf("%s: %w", in.Name, err)
	}
	program, err := programLabels(in, t)
	if err != nil {
		return err
	}
	out := runData{Observed: map[string]array{}, Constant: map[string]array{}}
	if t.Unknown != nil {
		out.Note = t.Unknown.Error()
	}
	for _, o := range t.Observed {
		out.Observed[o.Site.Name] = array{dimensions(o.Site.Shape), o.Site.DType, o.Site.Dims, o.Site.Coords, floats(o.Values)}
	}
	for i := range t.Columns {
		if col := &t.Columns[i]; isConstant(col, t, program) {
			if out.Constant[col.Name], err = arrayOf(col); err != nil {
				return err
			}
		}
	}
	return json.NewEncoder(w).Encode(out)
}
