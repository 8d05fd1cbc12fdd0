package stan

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// read gives the variables of the block 'data' their values.
func (b *bound) read(data model.Data) error {
	list := declarations(b.tree.Data)
	values := Split(data, namesOf(list))
	m := b.machine(&lanes.Space{Float: tensor.F64})
	return m.guarded(func() {
		b.notes = inferSizes(list, values)
		for _, d := range list {
			m.at = d.Place
			v := given(m, d, values)
			if a, _ := values[d.Name].(dataset.Array); d.Type.Kind == syntax.Int && len(v.Shape) > 0 && v.Size() > 0 {
				b.groups[d.Name] = groupsOf(a)
			}
			m.declare(d.Name, v, false)
			b.keep(m, d)
		}
	})
}

func namesOf(list []*syntax.Declaration) (names []string) {
	for _, d := range list {
		names = append(names, d.Name)
	}
	return names
}

// Split returns plain data with those of some names that are parts of complex numbers, z.real and z.imag. Files have these as z with a last axis of 2.
func Split(data model.Data, names []string) model.Data {
	values := data.Plain()
	for _, name := range names {
		for k, ending := range complexParts {
			whole, is := strings.CutSuffix(name, ending)
			x, there := values[whole]
			if !is || !there {
				continue
			}
			a, _ := x.(dataset.Array)
			n := len(a.Shape) - 1
			if n < 0 || a.Shape[n] != 2 || len(a.F64)+len(a.I64) == 0 {
				values[name] = fmt.Errorf("%s is complex: the data have each of its numbers as a pair, [real, imaginary]", whole)
				continue
			}
			part := dataset.Array{Shape: a.Shape[:n]}
			for i := k; i < len(a.F64); i += 2 {
				part.F64 = append(part.F64, a.F64[i])
			}
			for i := k; i < len(a.I64); i += 2 {
				part.I64 = append(part.I64, a.I64[i])
			}
			values[name] = part
		}
	}
	return values
}

// given returns the value that the data have for a variable.
func given(m *machine, d *syntax.Declaration, values model.Data) *lanes.Value {
	t, shape := d.Type.Type(), m.shape(d.Type)
	size := tensor.NumElements(shape)
	x, ok := values[d.Name]
	if a, _ := x.(dataset.Array); size == 0 && len(a.F64)+len(a.I64)+len(a.Bool)+len(a.Text) == 0 {
		return lanes.Numbers(t, shape, nil)
	}
	if !ok {
		panic(syntax.Errorf(d.Place, "the data have no %s%s", d.Name, meant(d.Name, values)))
	}
	if err, ok := x.(error); ok {
		panic(syntax.Errorf(d.Place, "%v", err))
	}
	a := x.(dataset.Array)
	numbers := elements(d, a)
	got := slices.Clone(a.Shape)
	if len(numbers) == size && (slices.Equal(got, shape) || size == 1 || slices.Equal(got, append(slices.Clip(shape), 1)) || slices.Equal(shape, append(got, 1))) {
		return lanes.Numbers(t, shape, numbers)
	}
	panic(syntax.Errorf(d.Place, "%s has %s elements in the data, and is declared with %s", d.Name, lanes.Sizes(got), lanes.Sizes(shape)))
}

// meant returns the name of data that was probably meant.
func meant(name string, values model.Data) string {
	var names []string
	for n := range values {
		names = append(names, n)
	}
	slices.Sort(names)
	if near := spelling.Nearest(name, names); near != "" {
		return fmt.Sprintf(": is %s meant?", near)
	}
	if len(names) == 0 {
		return GiveData
	}
	return ": they have " + strings.Join(names[:min(len(names), 12)], ", ")
}

// groupsOf returns the names of groups in their order, nil for numbers.
func groupsOf(a dataset.Array) []string {
	if a.Groups != nil {
		return a.Groups
	}
	names := slices.Compact(slices.Sorted(slices.Values(a.Text)))
	dataset.SortGroups(names, a.Categories)
	return names
}

// elements returns numbers. Names of groups are ints from 1, in their order.
func elements(d *syntax.Declaration, a dataset.Array) []float64 {
	if a.Text != nil {
		if d.Type.Kind != syntax.Int {
			panic(syntax.Errorf(d.Place, "%s has texts in the data, as %q, and is declared as %s", d.Name, a.Text[0], d.Type.Type()))
		}
		names := groupsOf(a)
		out := make([]float64, len(a.Text))
		number := map[string]float64{}
		for i, name := range names {
			number[name] = float64(i + 1)
		}
		for i, t := range a.Text {
			if out[i] = number[t]; t == "" || out[i] == 0 {
				panic(syntax.Errorf(d.Place, "%s is empty in the data: Stan's language has no missing values", element(d.Name, a.Shape, i)))
			}
		}
		return out
	}
	var out []float64
	switch {
	case a.F64 != nil:
		out = a.F64
	case a.Bool != nil:
		for _, b := range a.Bool {
			out = append(out, lanes.Truth(b).Numbers[0])
		}
	default:
		for _, n := range a.I64 {
			out = append(out, float64(n))
		}
	}
	if a.Groups != nil { // places among them, from 0
		out = slices.Clone(out)
		for i := range out {
			out[i]++
		}
	}
	if d.Type.Kind == syntax.Int {
		if i := slices.IndexFunc(out, func(x float64) bool { return x != math.Trunc(x) }); i >= 0 {
			panic(syntax.Errorf(d.Place, "%s is %v in the data, and declared as int", element(d.Name, a.Shape, i), out[i]))
		}
	}
	return out
}

// element names an element as Stan does: x[2,1].
func element(name string, shape []int, i int) string {
	if len(shape) == 0 {
		return name
	}
	var at []string
	for k, stride := range tensor.Strides(shape) {
		at = append(at, fmt.Sprint(i/stride%shape[k]+1))
	}
	return name + "[" + strings.Join(at, ",") + "]"
}

// inferLengths adds ints that the data don't have and that are sizes of what they have. It returns the ints that are wanted still.
func inferLengths(list []*syntax.Declaration, values model.Data) map[string]bool {
	wanted := map[string]bool{}
	for _, d := range list {
		if _, ok := values[d.Name]; !ok && d.Type.Kind == syntax.Int && len(d.Type.Array) == 0 {
			wanted[d.Name] = true
		}
	}
	for _, d := range list {
		a, ok := values[d.Name].(dataset.Array)
		if !ok {
			continue
		}
		for i, e := range slices.Concat(d.Type.Array, d.Type.Sizes) {
			if n, ok := e.(*syntax.Name); ok && wanted[n.Name] && i < len(a.Shape) {
				values[n.Name] = model.Array{I64: []int64{int64(a.Shape[i])}}
				wanted[n.Name] = false
			}
		}
	}
	return wanted
}

// inferSizes adds ints that a table doesn't have: how many rows there are, and how many groups. It returns notes of the second, which are guesses.
func inferSizes(list []*syntax.Declaration, values model.Data) (notes []string) {
	wanted := inferLengths(list, values)
	for _, d := range list {
		a, ok := values[d.Name].(dataset.Array)
		n, named := d.Type.High.(*syntax.Name)
		if !ok || !named || !wanted[n.Name] || d.Type.Kind != syntax.Int {
			continue
		}
		if x := elements(d, a); len(x) > 0 {
			values[n.Name] = model.Array{I64: []int64{int64(slices.Max(x))}}
			wanted[n.Name] = false
			notes = append(notes, fmt.Sprintf("the data have no %s: it is taken to be %v, the largest of %s", n.Name, slices.Max(x), d.Name))
		}
	}
	return notes
}

// GiveData ends the error of a program that has got no data at all.
const GiveData = ": give them with --data FILE"
