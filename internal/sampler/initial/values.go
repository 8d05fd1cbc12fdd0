// Package initial says where chains begin: at the user's values and mass matrix, at those of an earlier run, or for SMC in a
// distribution that covers the prior.
package initial

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Values holds initial values by site, as JSON: one map for all chains, or one per chain.
type Values []map[string]json.RawMessage

// Parse reads Config.Init.
func Parse(doc plan.Document, chains int) (Values, error) {
	if len(doc.Text) == 0 {
		return nil, nil
	}
	text := bytes.TrimSpace(doc.Text)
	var out Values
	if len(text) > 0 && text[0] == '[' {
		if err := json.Unmarshal(text, &out); err != nil {
			return nil, fmt.Errorf("init%s: %w", from(doc), err)
		}
		if len(out) != chains {
			return nil, fmt.Errorf("init%s: the list has length %d, want %d, a start for each chain", from(doc), len(out), chains)
		}
		return out, nil
	}
	var one map[string]json.RawMessage
	if err := json.Unmarshal(text, &one); err != nil {
		return nil, fmt.Errorf("init%s: %w (want an object of site names and values, or a list of these)", from(doc), err)
	}
	return Values{one}, nil
}

// Listed returns the length of Config.Init if it is a list, and otherwise 0.
func Listed(doc plan.Document) int {
	var list []json.RawMessage
	if json.Unmarshal(doc.Text, &list) != nil {
		return 0
	}
	return len(list)
}

// from formats a document's file name for messages.
func from(d plan.Document) string {
	if d.Source == "" {
		return ""
	}
	return " " + d.Source
}

// Sites returns the sorted names of the sites that start i sets; nil if there are no starts.
func (s Values) Sites(i int) []string {
	if len(s) == 0 {
		return nil
	}
	return slices.Sorted(maps.Keys(s[i]))
}

// Starts returns each chain's start. b is the bundle whose Init takes the sites of the first start; the model is
// compiled again for each other set of sites. An error names the invalid start.
func Starts(m modeldata.Model, b *model.Bundle, cfg plan.Config, s Values) ([]chain.Start, error) {
	out := make([]chain.Start, cfg.Chains)
	if len(s) == 0 {
		for i := range out {
			out[i] = chain.Start{Init: b.Init}
		}
		return out, nil
	}
	bundles := map[string]*model.Bundle{strings.Join(s.Sites(0), "\x00"): b}
	for i := range out {
		k := min(i, len(s)-1)
		if k < i {
			out[i] = out[k]
			continue
		}
		names := s.Sites(k)
		key := strings.Join(names, "\x00")
		if bundles[key] == nil {
			other, err := m.Compile(cfg, cfg.ModelOptions(names))
			if err != nil {
				return nil, err
			}
			bundles[key] = other
		}
		where := "init" + from(cfg.Init)
		if len(s) > 1 {
			where += fmt.Sprintf(": start %d", k)
		}
		values, err := encodeStart(bundles[key], where, s[k], names)
		if err != nil {
			return nil, err
		}
		if err := m.CheckStart(bundles[key], values); err != nil {
			return nil, fmt.Errorf("%s: %w", where, err)
		}
		out[i].Init = bundles[key].Init
		for _, v := range values {
			out[i].Given = append(out[i].Given, engine.Bytes(v))
		}
	}
	return out, nil
}

// Positions returns one attempt of each start on unconstrained space. The attempts differ in the values that are not given.
func Positions(starts []chain.Start, seed uint64, attempt uint32, columns []model.Column) (positions [][]float64, _ error) {
	for i, start := range starts {
		key := [][]byte{binary.LittleEndian.AppendUint64(nil, seed), binary.LittleEndian.AppendUint32(nil, uint32(i)),
			binary.LittleEndian.AppendUint32(nil, attempt)}
		out, err := evaluate(start.Init, slices.Concat(key, start.Given), columns)
		if err != nil {
			return nil, err
		}
		positions = append(positions, out[0].Float64s())
	}
	return positions, nil
}

// evaluate runs a program on the host, given its leading arguments. It copies only the columns that the program reads.
func evaluate(f *tensor.Func, lead [][]byte, columns []model.Column) ([]*tensor.Array, error) {
	f, used := simplify.Used(f, len(lead))
	in := slices.Clone(lead)
	for _, i := range used {
		in = append(in, columns[i-len(lead)].Bytes)
	}
	return compiled.Evaluate(engines.Host(), f, in)
}

// encodeStart returns the values of the given sites. where describes their source in messages.
func encodeStart(b *model.Bundle, where string, values map[string]json.RawMessage, names []string) ([]*tensor.Array, error) {
	var out []*tensor.Array
	var problems []error
	for _, name := range names {
		site := b.Manifest.Site(name)
		flat, shape, err := parseNumbers(values[name])
		if err == nil && !slices.Equal(shape, site.Shape) && (len(shape) > 0 || len(site.Shape) > 0) {
			err = fmt.Errorf("shape %v, want %v", shape, site.Shape)
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: site %q: %w", where, name, err))
			continue
		}
		out = append(out, tensor.ArrayOf(tensor.ParseDType(site.DType), site.Shape, flat))
	}
	return out, errors.Join(problems...)
}

// parseNumbers reads a JSON number or rectangular nested array of numbers.
func parseNumbers(text json.RawMessage) (flat []float64, shape []int, err error) {
	text = bytes.TrimSpace(text)
	if len(text) == 0 || text[0] != '[' {
		var x *float64
		if err := json.Unmarshal(text, &x); err != nil || x == nil {
			return nil, nil, fmt.Errorf("%s is not a number", shorten(text))
		}
		return []float64{*x}, nil, nil
	}
	var rows []json.RawMessage
	if err := json.Unmarshal(text, &rows); err != nil {
		return nil, nil, err
	}
	shape = []int{len(rows)}
	for i, row := range rows {
		part, inner, err := parseNumbers(row)
		if err != nil {
			return nil, nil, err
		}
		if i > 0 && !slices.Equal(inner, shape[1:]) {
			return nil, nil, fmt.Errorf("row %d has shape %v, row 0 has %v", i, inner, shape[1:])
		}
		shape = append(shape[:1], inner...)
		flat = append(flat, part...)
	}
	return flat, shape, nil
}

func shorten(text []byte) string {
	if len(text) > 40 {
		return string(text[:40]) + "…"
	}
	return string(text)
}

// ParseInverseMass parses Config.InverseMassMatrix into D variances or, if the metric allows it, D² elements.
func ParseInverseMass(doc plan.Document, m *model.Manifest, metric adapt.MetricKind) ([]float64, error) {
	if len(doc.Text) == 0 {
		return nil, nil
	}
	var sites map[string]json.RawMessage
	if err := json.Unmarshal(doc.Text, &sites); err != nil {
		return nil, fmt.Errorf("inverse mass matrix%s: %w", from(doc), err)
	}
	var out []float64
	var err error
	switch _, full := sites["dense"]; {
	case full:
		if err = metric.CheckFull("--metric "); err == nil {
			out, err = denseMass(sites, m)
		}
	default:
		out, err = diagonalMass(sites, m)
	}
	if err != nil {
		return nil, fmt.Errorf("inverse mass matrix%s: %w", from(doc), err)
	}
	return out, nil
}

// diagonalMass parses {site: [variances]}. Unlisted sites get variance 1.
func diagonalMass(sites map[string]json.RawMessage, m *model.Manifest) ([]float64, error) {
	out := slices.Repeat([]float64{1}, m.Dimension)
	for _, name := range slices.Sorted(maps.Keys(sites)) {
		s, err := positionOf(m, name)
		if err != nil {
			return nil, err
		}
		flat, _, err := parseNumbers(sites[name])
		if err != nil {
			return nil, fmt.Errorf("site %q: %w", name, err)
		}
		if len(flat) != s.UnconstrainedSize {
			return nil, fmt.Errorf("site %q has %d variances, want %d: one per element on unconstrained space", name, len(flat), s.UnconstrainedSize)
		}
		for i, x := range flat {
			if !(x > 0) {
				return nil, fmt.Errorf("site %q: variance %v is not positive", name, x)
			}
			out[s.Offset+i] = x
		}
	}
	return out, nil
}

// denseMass parses {"sites": […], "dense": [[…]]}. Rows and columns follow the elements of the listed sites in order,
// and unlisted sites get variance 1.
func denseMass(doc map[string]json.RawMessage, m *model.Manifest) ([]float64, error) {
	var names []string
	if err := json.Unmarshal(doc["sites"], &names); err != nil || len(doc) != 2 {
		return nil, errors.New(`want {"sites": [names], "dense": [[rows]]}`)
	}
	flat, shape, err := parseNumbers(doc["dense"])
	if err != nil {
		return nil, err
	}
	var elements []int
	for _, name := range names {
		s, err := positionOf(m, name)
		if err != nil {
			return nil, err
		}
		for i := range s.UnconstrainedSize {
			if slices.Contains(elements, s.Offset+i) {
				return nil, fmt.Errorf("site %q is listed twice", name)
			}
			elements = append(elements, s.Offset+i)
		}
	}
	n, dim := len(elements), m.Dimension
	if !slices.Equal(shape, []int{n, n}) {
		return nil, fmt.Errorf("dense has shape %v, want [%d %d]: the sites have %d elements on unconstrained space", shape, n, n, n)
	}
	out := make([]float64, dim*dim)
	for i := range dim {
		out[i*dim+i] = 1
	}
	for i, a := range elements {
		for k, b := range elements {
			if flat[i*n+k] != flat[k*n+i] {
				return nil, fmt.Errorf("dense is not symmetric: [%d][%d] and [%d][%d] differ", i, k, k, i)
			}
			out[a*dim+b] = flat[i*n+k]
		}
	}
	if !lanes.Factor(slices.Clone(flat), n) {
		return nil, errors.New("dense is not positive definite, so it is not a covariance matrix")
	}
	return out, nil
}

// positionOf returns the named site if it is part of the position.
func positionOf(m *model.Manifest, name string) (*model.SiteInfo, error) {
	if s := m.Site(name); s != nil && (s.Kind == model.Latent || s.Kind == model.Auxiliary) {
		return s, nil
	}
	var names []string
	for _, s := range m.Sites {
		if s.Kind == model.Latent || s.Kind == model.Auxiliary {
			names = append(names, s.Name)
		}
	}
	return nil, fmt.Errorf("%q is not a latent site (latent: %s)", name, strings.Join(names, ", "))
}
