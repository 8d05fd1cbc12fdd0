package dataset

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Kind says what a model gets of a field.
type Kind int

// The kinds of fields.
const (
	Numbers Kind = iota // a column of numbers that are all there
	Partial             // a column of numbers of which some may be missing, and are NaN
	Groups              // a column of names of groups, as numbers from 0
	Count               // one integer, known while the model is traced
)

// Field is what a model takes from its data by a name. A model has a list of them, whatever it is written in: Bind needs no more.
type Field struct {
	Name     string // the column's
	Kind     Kind
	Optional bool         // the data may lack it
	DType    tensor.DType // of the elements; Invalid: the model's float type, or I32 of indices
	Infinite bool         // ±Inf is allowed
	// Index says what the elements are indices of: a number of them, the name of the Count that says it, or a name that Groups have in common which share
	// their numbers. "": the numbers are none, and Groups have their own.
	Index   string
	Levels  []string // the names of Groups in their order; nil: sorted
	Columns []string // stand beside each other in a matrix, unless the data have it whole
	Missing string   // what missing elements stand for; "": none may be missing
	Scaling Scaling
	Tagged  bool // is one of a struct in Go, whose tag says all this: advice in errors is of Go then, and else of the data alone

	// Type and Tag are the Go type and the struct tag of the field, for programs that use model.DataField. Bind ignores them.
	Type, Tag string `json:"-"`
}

// IndexOf is Index, and a Groups' own name where that is empty.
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

// limit returns the number of legal values of an index field, -1 where nothing says it.
func (f *Field) limit(statics map[string]int) int {
	if n, err := strconv.Atoi(f.IndexOf()); err == nil {
		return n
	}
	if n, ok := statics[f.IndexOf()]; ok && f.Kind != Groups {
		return n
	}
	return -1
}

// Check returns the place of the first field that can't be, and why; no error where all can.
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
