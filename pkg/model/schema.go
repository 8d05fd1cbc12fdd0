package model

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SchemaError reports an invalid data struct, to which no data can be bound.
type SchemaError struct{ msg string }

func (e *SchemaError) Error() string { return e.msg }

func schemaError(format string, args ...any) error {
	return &SchemaError{fmt.Sprintf(format, args...)}
}

// Bind validates data against the tags of the data struct D and converts them. It returns a D whose int fields are set
// and whose Values are still absent, and the columns for those Values in field order, omitting optional fields without
// data. float is the model's float type. Extra columns are allowed, and names may differ in case. The error joins all
// problems: missing or misspelt columns, elements that are NaN or do not fit, and indices out of range.
//
// A field's tag is the name of its column, followed by comma-separated options:
//
//	Y      tensor.Value `drey:"y,optional"`          // may be omitted; the field is then absent (IsValid)
//	Floor  tensor.Value `drey:"floor,dtype=i32"`     // bool, i32, i64, u32, u64, f32 or f64; default: the float type
//	County tensor.Value `drey:"county,index=J"`      // i32 in 0 … J-1; J is a number or an int field
//	Low    tensor.Value `drey:"low,infinite"`        // ±Inf is allowed, for bounds; NaN never is
//	Income tensor.Value `drey:"income,standardise"`  // (x - mean) / sd; also centre, log (applied first), date (days since the first)
//	J      int          `drey:"J"`                   // static: known while the model is traced
//	City   Groups       `drey:"city"`                // a factor, with its levels in sorted order
//	Home   Groups       `drey:"home,groups=team"`    // shares its levels with fields of the same groups=
//	Taste  Groups       `drey:"taste,levels=bad|ok"` // the levels in this order
//	Height Partial      `drey:"height"`              // some elements may be missing, or NaN
//	Feast  Groups       `drey:"feast,missing=none"`  // the fill value for missing elements
//	X      tensor.Value `drey:"x,columns=age|size"`  // a matrix of these columns, unless the data contain x itself
//
// The default column name is the field name in snake case: HomeTeam becomes home_team.
//
// Columns with index= may also hold labels. If the data have no J, the values of the columns with index=J are treated
// as factor levels, and J is their number.
//
// Embedded structs contribute their fields. Unexported fields and those tagged "-" are ignored.
func Bind[D any](data Data, float tensor.DType) (D, []Column, error) {
	var proto D
	s, err := structOf(reflect.TypeFor[D]())
	if err != nil {
		return proto, nil, err
	}
	b, err := dataset.Bind(s.fields, data, float)
	if err != nil {
		return proto, nil, err
	}
	for i, f := range s.fields {
		if f.Kind == dataset.Count {
			reflect.ValueOf(&proto).Elem().FieldByIndex(s.declared[i].Index).SetInt(int64(b.Statics[f.Name]))
		}
	}
	return proto, b.Columns, nil
}

// dataStruct is a parsed data struct. See Bind for the meaning of its tags.
type dataStruct struct {
	fields   []dataset.Field
	declared []reflect.StructField // of each field
}

// structOf reads a data struct. Errors are *SchemaError.
func structOf(t reflect.Type) (*dataStruct, error) {
	if t.Kind() != reflect.Struct {
		return nil, schemaError("data type %s is not a struct", t)
	}
	s := &dataStruct{}
	for _, sf := range reflect.VisibleFields(t) {
		if !sf.IsExported() || sf.Anonymous || sf.Tag.Get("drey") == "-" {
			continue
		}
		f, err := parseField(sf)
		if err != nil {
			return nil, schemaError("field %s of %s: %v", sf.Name, t, err)
		}
		s.fields, s.declared = append(s.fields, f), append(s.declared, sf)
	}
	if i, err := dataset.Check(s.fields); err != nil {
		return nil, schemaError("field %s of %s: %v", s.declared[i].Name, t, err)
	}
	return s, nil
}

// fill gives the fields of a struct their values.
func (s *dataStruct) fill(d reflect.Value, in Inputs) {
	for i, x := range in.values {
		if n, ok := x.(int); ok {
			d.FieldByIndex(s.declared[i].Index).SetInt(int64(n)) // also for a named integer type
		} else {
			d.FieldByIndex(s.declared[i].Index).Set(reflect.ValueOf(x))
		}
	}
}

func parseField(sf reflect.StructField) (dataset.Field, error) {
	parts := strings.Split(sf.Tag.Get("drey"), ",")
	f := dataset.Field{Name: cmp.Or(parts[0], columnName(sf.Name)), Tagged: true}
	switch {
	case sf.Type.Kind() == reflect.Int:
		f.Kind = dataset.Count
	case sf.Type == reflect.TypeFor[Groups]():
		f.Kind = dataset.Groups
	case sf.Type == reflect.TypeFor[Partial]():
		f.Kind = dataset.Partial
	case sf.Type != reflect.TypeFor[tensor.Value]():
		return f, fmt.Errorf("its Go type is %s, want tensor.Value, model.Groups, model.Partial or int (or the tag `drey:\"-\"`, if it is not data)", sf.Type)
	}
	for _, opt := range parts[1:] {
		if err := option(&f, opt); err != nil {
			return f, err
		}
	}
	return f, nil
}

// columnName returns the default column name of a field: HomeTeam becomes home_team, and FVC becomes fvc.
func columnName(field string) string {
	letters := []rune(field)
	var b strings.Builder
	for i, r := range letters {
		begins := i > 0 && unicode.IsUpper(r) && (!unicode.IsUpper(letters[i-1]) || i+1 < len(letters) && unicode.IsLower(letters[i+1]))
		if begins && letters[i-1] != '_' {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// option adds an option of a tag to a field.
func option(f *dataset.Field, opt string) error {
	key, value, _ := strings.Cut(strings.TrimSpace(opt), "=")
	switch {
	case key == "optional" && value == "":
		f.Optional = true
	case f.Kind == dataset.Count:
		return fmt.Errorf("option %q does not apply to an int field", opt)
	case key == "groups" && value != "" && f.Kind == dataset.Groups:
		f.Index = value
	case key == "levels" && f.Kind == dataset.Groups:
		if f.Levels = strings.Split(value, "|"); !different(f.Levels) {
			return fmt.Errorf("option %q: want distinct levels in ascending order, such as levels=bad|fair|good", opt)
		}
	case key == "missing" && f.Kind == dataset.Partial:
		return fmt.Errorf("option %q does not apply to a Partial, whose missing elements are inferred: use Fill to replace them with a value", opt)
	case key == "missing" && value != "":
		f.Missing = value
	case f.Kind == dataset.Groups:
		return fmt.Errorf("option %q does not apply to Groups (want optional, missing=…, groups=… or levels=…)", opt)
	case key == "groups" || key == "levels":
		return fmt.Errorf("option %q is for a field of type model.Groups", opt)
	case key == "columns":
		if f.Columns = strings.Split(value, "|"); !different(f.Columns) {
			return fmt.Errorf("option %q: want distinct column names, such as columns=age|income", opt)
		}
	case key == "infinite" && value == "":
		f.Infinite = true
	case scale(&f.Scaling, strings.TrimSpace(opt)):
	case key == "dtype":
		if f.DType = tensor.ParseDType(value); f.DType == tensor.Invalid {
			return fmt.Errorf("unknown dtype %q", value)
		}
	case key == "index" && value != "":
		f.Index = value
	default:
		return fmt.Errorf("unknown option %q (want optional, infinite, standardise, centre, log, date, date=day/month, missing=…, columns=…, dtype=… or index=…)", opt)
	}
	return nil
}

// scale applies a tag option to s and reports whether it was a preprocessing option.
func scale(s *dataset.Scaling, opt string) bool {
	switch opt {
	case "date":
		s.Date = true
	case "date=" + string(dates.DayMonth), "date=" + string(dates.MonthDay):
		s.Date, s.DateOrder = true, dates.Order(strings.TrimPrefix(opt, "date="))
	case "log":
		s.Log = true
	case "centre", "center":
		s.Centre = true
	case "standardise", "standardize":
		s.Centre, s.Scale = true, true
	default:
		return false
	}
	return true
}

// different reports whether names are non-empty and distinct.
func different(names []string) bool {
	for i, name := range names {
		if name == "" || slices.Contains(names[:i], name) {
			return false
		}
	}
	return true
}
