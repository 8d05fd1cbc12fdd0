package settings

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Definition is one setting.
type Definition struct {
	Name string   // max-tree-depth
	Flag string   // Name, or what turns off a setting that is on by default: no-reduce
	Key  string   // in JSON: max_tree_depth
	Help string   // a line
	Arg  string   // the word of Help that names the value; "": the type does
	Of   []string // the kernels that have it; none: it is no kernel's

	ofBlocks bool  // a block of Gibbs with such a kernel has it too
	index    []int // of the field in Settings
	standard string
	limits   interval
}

// All returns the definitions in order.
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
		d := Definition{Name: strings.ReplaceAll(key, "_", "-"), Key: key, Help: f.Tag.Get("help"), Arg: f.Tag.Get("arg"), index: index, standard: f.Tag.Get("default")}
		d.Of = kernelsOf(t, d.Name)
		if d.Flag = d.Name; d.standard == "true" {
			d.Flag = "no-" + d.Name
		}
		d.ofBlocks = f.Tag.Get("blocks") != ""
		d.limits = parseInterval(f.Tag.Get("in"))
		out = append(out, d)
	}
	return out
}

// Field returns a pointer to the setting's field: an *int, *float64, *bool, *string or *[]string.
func (d *Definition) Field(s *Settings) any {
	return reflect.ValueOf(s).Elem().FieldByIndex(d.index).Addr().Interface()
}

// reset gives the setting its default.
func (d *Definition) reset(s *Settings) {
	if d.standard == "" {
		return
	}
	if err := d.parse(s, d.standard); err != nil {
		panic("settings: " + d.Name + ": " + err.Error())
	}
}

// Belongs reports whether a kernel has the setting, or any kernel.
func (d *Definition) Belongs(kernel string) bool {
	return len(d.Of) == 0 || slices.Contains(d.Of, kernel)
}

// Has reports whether a run has the setting: as one of any run, of its kernel, or of the kernel of a block.
func (s *Settings) Has(d *Definition) bool {
	return d.Belongs(s.Kernel) || d.ofBlocks && len(s.sitesOf(d.Of...)) > 0
}

// Set gives a setting a value by its name. An int will do for a float64.
func (s *Settings) Set(name string, value any) error {
	i := slices.IndexFunc(definitions, func(d Definition) bool { return d.Name == name })
	if i < 0 {
		var names []string
		for _, d := range definitions {
			names = append(names, d.Name)
		}
		return fmt.Errorf("there is no setting %q (settings: %s)", name, strings.Join(names, ", "))
	}
	to, from := reflect.ValueOf(definitions[i].Field(s)).Elem(), reflect.ValueOf(value)
	if from.IsValid() && from.CanInt() && to.CanFloat() {
		from = from.Convert(to.Type())
	}
	if !from.IsValid() || from.Kind() != to.Kind() || !from.CanConvert(to.Type()) {
		return fmt.Errorf("the setting %s is a %s, not %v", name, to.Type(), value)
	}
	to.Set(from.Convert(to.Type()))
	return nil
}

// Unset reports whether nobody has said anything of a setting that has no default: drey chooses.
func (d *Definition) Unset(s *Settings) bool {
	return d.standard == "" && reflect.ValueOf(s).Elem().FieldByIndex(d.index).IsZero()
}

// Wrong says what the setting has to be where it is out of its limits: "at least 1"; "" where it is within them.
func (d *Definition) Wrong(s *Settings) string {
	switch p := d.Field(s).(type) {
	case *int:
		return d.limits.wrong(float64(*p))
	case *float64:
		return d.limits.wrong(*p)
	}
	return ""
}

// interval is a set of numbers. The zero interval holds all.
type interval struct {
	low, high         float64
	openLow, openHigh bool
	set               bool
}

// parseInterval reads "[1,20]", "(0,)", "[0,1)".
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
			panic("settings: the interval " + text)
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
