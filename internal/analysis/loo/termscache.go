package loo

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"weak"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// tracedTerms is a simplified program of sums of terms. It does not depend on the values of the model's columns.
type tracedTerms struct {
	program   *tensor.Func
	digest    string         // of program; "" if it is not cached
	kept      []int          // the parameters that it still has: an engine would copy even columns that it does not read
	constants []model.Column // which follow the model's columns
}

// termsCache shares the tracing and simplification of sums of terms between data sets. Its programs take their
// constants as inputs, so they also serve priors that differ only in their scales, as autoscaled ones do. It needs the
// tracing lock. A nil cache traces every time.
type termsCache struct {
	byBundle    map[bundleKey]tracedTerms
	byStructure map[string]tracedTerms // without constants
}

type bundleKey struct {
	bundle weak.Pointer[model.Bundle]
	groups string
}

// get returns the program of the sums of groups of results of b.SiteLogDensity.
func (c *termsCache) get(m modeldata.Model, b *model.Bundle, groups [][]string) (t tracedTerms, err error) {
	var key bundleKey
	if c != nil {
		key = bundleKey{weak.Make(b), fmt.Sprintf("%q", groups)}
		if t, ok := c.byBundle[key]; ok {
			return t, nil
		}
	}
	pruned := *b
	pruned.SiteLogDensity = withResults(b.SiteLogDensity, slices.Concat(groups...))
	f, err := m.SumsOfTerms(&pruned, groups)
	if err != nil {
		return t, err
	}
	if c == nil {
		t.program, t.kept = simplify.Used(f, 1)
		return t, nil
	}
	if t, err = c.lifted(f); err == nil {
		remember(&c.byBundle, key, t)
	}
	return t, err
}

// lifted returns f simplified, with its constants as inputs.
func (c *termsCache) lifted(f *tensor.Func) (t tracedTerms, err error) {
	f, constants, err := reduce.LiftConstants(f)
	if err != nil {
		return t, err
	}
	key := structureOf(f)
	t, ok := c.byStructure[key]
	if !ok {
		t.program, t.kept = simplify.Used(f, 1)
		t.digest = t.program.Digest()
		remember(&c.byStructure, key, t)
	}
	for _, a := range constants {
		t.constants = append(t.constants, dataset.ColumnOf("constant", a))
	}
	return t, nil
}

// remember adds an entry to a map, which may be nil. A full map is emptied first.
func remember[K comparable](m *map[K]tracedTerms, key K, t tracedTerms) {
	if *m == nil || len(*m) >= prepared.MaxCached {
		*m = map[K]tracedTerms{}
	}
	(*m)[key] = t
}

// structureOf returns a key that only equal programs share. For one without control flow or matrix products it is much
// faster than Digest.
func structureOf(f *tensor.Func) string {
	var key []byte
	add := func(numbers ...int) {
		key = binary.AppendUvarint(key, uint64(len(numbers)))
		for _, n := range numbers {
			key = binary.AppendVarint(key, int64(n))
		}
	}
	addValues := func(values []tensor.Value) {
		add(len(values))
		for _, v := range values {
			add(v.Node().ID)
		}
	}
	for _, p := range f.In {
		add(int(p.DType))
		add(p.Shape...)
		key = fmt.Append(key, p.Finite)
	}
	addValues(f.Body.Params)
	for _, n := range f.Body.Nodes {
		add(n.ID, int(n.Op), int(n.DType))
		add(n.Shape...)
		addValues(n.In)
		switch a := n.Attr; {
		case len(n.Regions) > 0 || a.Dot != nil || a.Custom != nil || (n.Op == tensor.OpConst) != (a.Array != nil):
			return f.Digest()
		case n.Op == tensor.OpConst:
			for _, bits := range a.Array.Bits {
				key = binary.LittleEndian.AppendUint64(key, bits)
			}
		case !reflect.ValueOf(a).Elem().IsZero():
			key = fmt.Append(key, *a)
		}
	}
	addValues(f.Body.Results)
	return string(key)
}

// withResults returns a view of f with only the named results and the instructions that they need. The simplifier would
// remove the others too, but only after folding their constants, which is most of the cost of checking a prior.
func withResults(f *tensor.Func, names []string) *tensor.Func {
	view, body := *f, *f.Body
	view.Body, view.Out, body.Results, body.Nodes = &body, nil, nil, nil
	needed := map[*tensor.Node]bool{}
	need := func(values []tensor.Value) {
		for _, v := range values {
			needed[v.Node()] = true
		}
	}
	for i, out := range f.Out {
		if slices.Contains(names, out.Name) {
			view.Out, body.Results = append(view.Out, out), append(body.Results, f.Body.Results[i])
		}
	}
	need(body.Results)
	for _, n := range slices.Backward(f.Body.Nodes) {
		if !needed[n] {
			continue
		}
		body.Nodes = append(body.Nodes, n)
		need(n.In)
		for _, inner := range n.Regions {
			need(inner.Captures())
		}
	}
	slices.Reverse(body.Nodes)
	return &view
}
