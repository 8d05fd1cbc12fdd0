package dataset

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Kind is the type of value that a field gives a model.
type Kind int

// The kinds of fields.
const (
	Numbers Kind = iota // a numeric column without missing values
	Partial             // a numeric column that may have missing values, as NaN
	Groups              // a categorical column, coded from 0
	Count               // an integer known at trace time
)

// Field describes one named data input of a model. Every model has a list of fields, whatever its language, and Bind
// needs nothing else.
type Field struct {
	Name     string // the column's
	Kind     Kind
	Optional bool         // the data may lack it
	DType    tensor.DType // of the elements; Invalid means the model's float type, or I32 for indices
	Infinite bool         // ±Inf is allowed
	// Index gives the dimension that the elements index: its size, the name of the Count that holds its size, or a name
	// common to Groups that share their codes. If it is "", numbers are not indices and Groups have their own codes.
	Index   string
	Levels  []string // the levels of Groups in order; nil means sorted
	Columns []string // columns to combine into a matrix, unless the data contain the matrix itself
	Missing string   // the fill value for missing elements; "" for none
	Scaling Scaling
	Tagged  bool // declared by a Go struct tag, so errors may suggest changes to the Go code as well as the data
	// OpenLevels says that Levels only gives an order, so that predictions may add new groups after them.
	OpenLevels bool `json:"-"`
	// Declared is the file's declaration of a Groups column, if the model was built from it. A run stores it with its
	// data, so that it rebuilds the same model.
	Declared *Declaration `json:"-"`

	// Type and Tag are the Go type and the struct tag of the field, for programs that use model.DataField. Bind ignores them.
	Type, Tag string `json:"-"`
}

// IndexOf returns Index or, if that is empty for a Groups field, the field's name.
func (f *Field) IndexOf() string {
	if f.Kind == Groups {
		return cmp.Or(f.Index, f.Name)
	}
	return f.Index
}

// Elements returns the dtype of the field's column in a model of the given float type.
func (f *Field) Elements(float tensor.DType) tensor.DType {
	switch {
	case f.DType != tensor.Invalid:
		return f.DType
	case f.IndexOf() != "":
		return tensor.I32
	}
	return float
}

// limit returns the number of valid values of an index field, or -1 if it is unknown.
func (f *Field) limit(statics map[string]int) int {
	if n, err := strconv.Atoi(f.IndexOf()); err == nil {
		return n
	}
	if n, ok := statics[f.IndexOf()]; ok && f.Kind != Groups {
		return n
	}
	return -1
}

// Check validates fields. It returns the index of the first invalid one and the reason, or a nil error.
func Check(fields []Field) (int, error) {
	for i, f := range fields {
		if err := f.check(fields[:i]); err != nil {
			return i, err
		}
	}
	for i, f := range fields {
		_, err := strconv.Atoi(f.Index)
		static := func(g Field) bool { return g.Kind == Count && g.Name == f.Index }
		if f.Index != "" && f.Kind != Groups && err != nil && !slices.ContainsFunc(fields, static) {
			return i, fmt.Errorf("index=%s is neither a number nor the name of an int field", f.Index)
		}
	}
	return 0, nil
}

func (f *Field) check(before []Field) error {
	if slices.ContainsFunc(before, func(g Field) bool { return g.Name == f.Name }) {
		return fmt.Errorf("the name %q is used twice", f.Name)
	}
	if f.Missing != "" && f.IndexOf() == "" {
		if _, err := f.missingNumber(); err != nil {
			return err
		}
	}
	if dtype := f.Elements(tensor.F64); f.Kind == Partial && !dtype.IsFloat() {
		return fmt.Errorf("a Partial has floats, for others have no NaN, and its tag says %s", dtype)
	}
	return nil
}
