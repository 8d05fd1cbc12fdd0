package settings

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Definition describes one setting.
type Definition struct {
	Name string   // max-tree-depth
	Flag string   // Name, or the negated form for a setting that is on by default: no-reduce
	Key  string   // in JSON: max_tree_depth
	Help string   // a description, without the default
	Auto string   // what the zero value means, if that is the same in every run
	Arg  string   // the word of Help that names the value; if empty, the type names it
	Of   []string // the kernels that have the setting; empty if all runs have it

	inBlocks bool   // those kernels also have it as Gibbs blocks
	index    []int  // of the field in Settings
	constant string // the constant default, if there is one
	limits   interval
}

// Lookup returns the definition with the given name, or nil.
func Lookup(name string) *Definition {
	if i := slices.IndexFunc(definitions, func(d Definition) bool { return d.Name == name }); i >= 0 {
		return &definitions[i]
	}
	return nil
}

// All returns the definitions in the order of their fields.
func All() []Definition { return definitions }

var definitions = define(reflect.TypeFor[Settings](), nil)

func define(t reflect.Type, at []int) (out []Definition) {
	for i := range t.NumField() {
		f := t.Field(i)
		index := append(slices.Clone(at), i)
		if f.Anonymous {
			out = append(out, define(f.Type, index)...)
			continue
		}
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		d := Definition{
			Name: strings.ReplaceAll(key, "_", "-"), Key: key, Help: f.Tag.Get("help"), Auto: f.Tag.Get("auto"),
			Arg: f.Tag.Get("arg"), index: index, constant: f.Tag.Get("default"),
		}
		d.Of = kernelsOf(t, d.Name)
		if d.Flag = d.Name; d.constant == "true" {
			d.Flag = "no-" + d.Name
		}
		d.inBlocks = f.Tag.Get("blocks") != ""
		d.limits = parseInterval(f.Tag.Get("in"))
		out = append(out, d)
	}
	return out
}

// Field returns a pointer to the setting's field: an *int, *float64, *bool, *string or *[]string.
func (d *Definition) Field(s *Settings) any { return d.value(s).Addr().Interface() }

func (d *Definition) value(s *Settings) reflect.Value {
	return reflect.ValueOf(s).Elem().FieldByIndex(d.index)
}

// MustParse sets the setting from the text of a value. It is for values in drey's own tables, and panics on a bad one.
func (d *Definition) MustParse(s *Settings, text string) {
	if err := d.parse(s, text); err != nil {
		panic("settings: " + d.Name + ": " + err.Error())
	}
}

// Belongs reports whether the setting applies to a kernel.
func (d *Definition) Belongs(kernel string) bool {
	return len(d.Of) == 0 || slices.Contains(d.Of, TraitsOf(kernel).Name)
}

// Has reports whether the setting applies to the run's kernel or to one of its Gibbs blocks.
func (s *Settings) Has(d *Definition) bool {
	return d.Belongs(s.Kernel) || d.inBlocks && len(s.sitesOf(func(k KernelTraits) bool { return d.Belongs(k.Name) })) > 0
}

// Set sets the named setting. An int is accepted for a float64.
func (s *Settings) Set(name string, value any) error {
	d := Lookup(name)
	if d == nil {
		var names []string
		for _, d := range definitions {
			names = append(names, d.Name)
		}
		return fmt.Errorf("there is no setting %q (settings: %s)", name, strings.Join(names, ", "))
	}
	to, from := d.value(s), reflect.ValueOf(value)
	if from.IsValid() && from.CanInt() && to.CanFloat() {
		from = from.Convert(to.Type())
	}
	if !from.IsValid() || from.Kind() != to.Kind() || !from.CanConvert(to.Type()) {
		return fmt.Errorf("the setting %s is a %s, not %v", name, to.Type(), value)
	}
	to.Set(from.Convert(to.Type()))
	return nil
}

// Unset reports whether a setting that has no constant default is zero.
func (d *Definition) Unset(s *Settings) bool { return d.constant == "" && d.value(s).IsZero() }

// IsAuto reports whether the setting is left to drey: it is Unset or Auto.
func (d *Definition) IsAuto(s *Settings) bool { return d.Unset(s) || d.value(s).Interface() == Auto }

// Wrong returns the requirement that the value violates, such as "at least 1", or "" if it is in range.
func (d *Definition) Wrong(s *Settings) string {
	switch p := d.Field(s).(type) {
	case *int:
		return d.limits.wrong(float64(*p))
	case *float64:
		return d.limits.wrong(*p)
	}
	return ""
}

// interval is a range of numbers. The zero interval contains every number.
type interval struct {
	low, high         float64
	openLow, openHigh bool
	set               bool
}

// parseInterval parses interval notation: "[1,20]", "(0,)", "[0,1)".
func parseInterval(text string) interval {
	if text == "" {
		return interval{}
	}
	bound := func(s string, infinite float64) float64 {
		if s == "" {
			return infinite
		}
		x, err := strconv.ParseFloat(s, 64)
		if err != nil {
			panic("settings: invalid interval " + text)
		}
		return x
	}
	low, high, _ := strings.Cut(text[1:len(text)-1], ",")
	return interval{bound(low, math.Inf(-1)), bound(high, math.Inf(1)), text[0] == '(', text[len(text)-1] == ')', true}
}

func (i interval) wrong(x float64) string {
	switch {
	case !i.set:
	case x != x || math.IsInf(x, 0):
		return "a number"
	case i.openLow && x <= i.low && i.low == 0 && math.IsInf(i.high, 1):
		return "positive"
	case i.openLow && x <= i.low:
		return fmt.Sprintf("more than %v", i.low)
	case x < i.low:
		return "at least " + strconv.FormatFloat(i.low, 'f', -1, 64)
	case i.openHigh && x >= i.high:
		return fmt.Sprintf("less than %v", i.high)
	case x > i.high:
		return "at most " + strconv.FormatFloat(i.high, 'f', -1, 64)
	}
	return ""
}
