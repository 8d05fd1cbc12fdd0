package transportmap

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// Map is a transport map as programs with their arrays. A stored one therefore keeps its meaning when later versions of
// drey fit other kinds of maps. Both programs end with the data columns that they read, by name.
type Map struct {
	// forward: (q f[D], columns…) → (position f[D], log determinant f[] up to a constant, saved values…).
	forward *tensor.Func
	// pullback: (q, the model's gradient f[D], saved values…, columns…) → the gradient of the log density of q.
	pullback *tensor.Func
	columns  []dataset.Column
	modes    []store.SampledMode // nil unless JoinModes has made it, whose q has D + 1 elements
}

const (
	// ColumnPrefix begins the names of a map's own columns.
	ColumnPrefix = "map:"
	StartsColumn = "starts" // f[S, D]: a chain starts from row (chain + seed) mod S
	// The versions of the stored form, which docs/reference/run-directory.md describes.
	oneModeVersion, joinedVersion = 1, 2
)

// New traces the programs of a Map, which may read the run's columns and its own.
func New(run *bundle.Reduced, own []dataset.Column, forward, pullback marginal.Body) (*Map, error) {
	return trace(run, run.LogDensity.In[0], own, forward, pullback)
}

// trace is New for coordinates q of any length.
func trace(run *bundle.Reduced, q tensor.Param, own []dataset.Column, forward, pullback marginal.Body) (_ *Map, err error) {
	m, columns := &Map{}, slices.Concat(run.Columns, own)
	if m.forward, err = marginal.TraceWith("forward", []tensor.Param{q}, columns, forward); err != nil {
		return nil, err
	}
	m.forward, _ = simplify.Used(m.forward, 1)
	in := []tensor.Param{q, {Name: "gradient", DType: q.DType, Shape: run.LogDensity.In[0].Shape}}
	for i, out := range m.forward.Out[2:] {
		in = append(in, tensor.Param{Name: fmt.Sprint("saved", i), DType: out.DType, Shape: out.Shape})
	}
	if m.pullback, err = marginal.TraceWith("pullback", in, columns, pullback); err != nil {
		return nil, err
	}
	m.pullback, _ = simplify.Used(m.pullback, len(in))
	m.columns = own
	return m, nil
}

// Forward returns the program for the position.
func (m *Map) Forward() *tensor.Func { return m.forward }

// Pullback returns the program for the gradient. That of a block map computes the position too, and so has its whole cost.
func (m *Map) Pullback() *tensor.Func { return m.pullback }

// Numbers returns the number of array elements that the map reads for each gradient, which determines its cost.
func (m *Map) Numbers() (count int) {
	for _, c := range m.columns {
		if c.Name != ColumnPrefix+StartsColumn {
			count += tensor.NumElements(c.Shape)
		}
	}
	return count
}

// starts returns the rows of StartsColumn.
func (m *Map) starts() [][]float64 {
	c := m.columns[indexOf(m.columns, ColumnPrefix+StartsColumn)]
	return slices.Collect(slices.Chunk(c.Array().Float64s(), c.Shape[1]))
}

// ModelColumns describes the columns of the model's data that the map reads.
func (m *Map) ModelColumns() (read []tensor.Param) {
	seen := map[string]bool{}
	for _, c := range m.columns {
		seen[c.Name] = true
	}
	for _, p := range slices.Concat(m.forward.In, m.pullback.In) {
		if name, ok := strings.CutPrefix(p.Name, bundle.DataPrefix); ok && !seen[name] {
			p.Name, seen[name] = name, true
			read = append(read, p)
		}
	}
	return read
}

// Embed makes the map read c instead of the model's column of the same name.
func (m *Map) Embed(c dataset.Column) {
	was := bundle.DataPrefix + c.Name
	c.Name = ColumnPrefix + was
	m.columns = append(m.columns, c)
	for _, f := range []*tensor.Func{m.forward, m.pullback} {
		if i := slices.IndexFunc(f.In, func(p tensor.Param) bool { return p.Name == was }); i >= 0 {
			f.In[i].Name = bundle.DataPrefix + c.Name
		}
	}
}

// Apply returns a run whose positions are the map's q. Only the programs that chains run take the new positions.
func (m *Map) Apply(run *bundle.Reduced) (*bundle.Reduced, error) {
	out, b := *run, *run.Bundle
	out.Bundle, out.Columns, out.Read = &b, slices.Concat(run.Columns, m.columns), slices.Concat(run.Read, m.columns)
	b.Density, b.Manifest.Columns = nil, bundle.ColumnInfos(out.Columns)
	if m.modes != nil {
		b.Manifest.Dimension++
	}
	densities, others := []**tensor.Func{&b.LogDensity}, []**tensor.Func{&b.Constrain, &b.SiteLogDensity}
	if b.Surrogate != nil { // the rows are summed outside the chains
		b.Surrogate = new(*b.Surrogate)
		densities, others = append(densities, &b.Surrogate.Whole), append(others, &b.Surrogate.Values)
	}
	var err error
	for i, f := range slices.Concat(densities, others) {
		if *f, err = m.compose(&b.Manifest, *f, i < len(densities)); err != nil {
			return nil, err
		}
	}
	b.Init, err = m.widen(&b.Manifest, b.Init, b.Init.In, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		starts := Column(env, StartsColumn)
		return []tensor.Value{starts.At(args[1].Add(args[0].Convert(tensor.U32)).Rem(starts.Dim(0)).Convert(tensor.I32))}
	})
	return &out, err
}

// compose returns f as a function of q. If it is a density, its results include the log Jacobian, which is also a
// third result: see kernels.Spec.
func (m *Map) compose(manifest *bundle.Manifest, f *tensor.Func, density bool) (*tensor.Func, error) {
	in := slices.Clone(f.In)
	in[0].Shape = []int{in[0].Shape[0] + min(1, len(m.modes))}
	return m.widen(manifest, f, in, func(env bundle.Env, args []tensor.Value) []tensor.Value {
		mapped := env.Apply(m.forward, args[0])
		results := f.ApplyWith(nil, append(mapped[:1:1], args[1:]...)...)
		if !density {
			return results
		}
		gradient := env.Apply(m.pullback, append([]tensor.Value{args[0], results[1]}, mapped[2:]...)...)[0]
		return []tensor.Value{results[0].Add(mapped[1]), gradient, mapped[1]}
	})
}

// widen traces a program with the result names of f. It takes in, whose arguments body gets, and then the map's columns.
func (m *Map) widen(manifest *bundle.Manifest, f *tensor.Func, in []tensor.Param, body marginal.Body) (*tensor.Func, error) {
	g, err := tensor.Trace(f.Name, f.Float, slices.Concat(in, marginal.DataParams(m.columns)), func(args []tensor.Value) []tensor.Value {
		return body(manifest.DataEnv(args[len(args)-len(manifest.Columns):]), args[:len(f.In)])
	})
	if err != nil {
		return nil, err
	}
	for i, out := range f.Out {
		g.Out[i].Name = out.Name
	}
	return simplify.Run(g), nil
}

// stored is the JSON form of a Map.
type stored struct {
	Version  int           `json:"map_version"`
	Forward  string        `json:"forward"` // StableHLO
	Pullback string        `json:"pullback"`
	Arrays   []storedArray `json:"arrays"`

	Modes []store.SampledMode `json:"modes,omitempty"`
}

type storedArray struct {
	bundle.ColumnInfo
	Bytes []byte `json:"bytes"` // row-major, little-endian
}

// Encode returns the stored form.
func (m *Map) Encode() (text []byte, err error) {
	s := stored{Version: oneModeVersion, Modes: m.modes}
	if m.modes != nil {
		s.Version = joinedVersion
	}
	if s.Forward, err = stablehlo.Print(m.forward); err != nil {
		return nil, err
	}
	if s.Pullback, err = stablehlo.Print(m.pullback); err != nil {
		return nil, err
	}
	for i, info := range bundle.ColumnInfos(m.columns) {
		s.Arrays = append(s.Arrays, storedArray{info, m.columns[i].Bytes})
	}
	return json.Marshal(s)
}

// Decode is the inverse of Encode.
func Decode(text []byte) (m *Map, err error) {
	var s stored
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, err
	}
	if s.Version != oneModeVersion && s.Version != joinedVersion {
		return nil, fmt.Errorf("the map has format version %d, and this drey reads up to %d: use a newer drey", s.Version, joinedVersion)
	}
	if (s.Version == joinedVersion) != (len(s.Modes) > 1) || len(s.Modes) == 1 {
		return nil, fmt.Errorf("a map of format version %d lists %d modes", s.Version, len(s.Modes))
	}
	m = &Map{}
	if s.Version == joinedVersion {
		m.modes = s.Modes
	}
	if m.forward, err = stablehlo.Parse(s.Forward); err != nil {
		return nil, err
	}
	if m.pullback, err = stablehlo.Parse(s.Pullback); err != nil {
		return nil, err
	}
	for _, a := range s.Arrays {
		c := dataset.Column{Name: a.Name, DType: tensor.ParseDType(a.DType), Shape: a.Shape, Bytes: a.Bytes}
		if c.DType == tensor.Invalid || len(c.Bytes) != engine.SizeOf(tensor.Param{DType: c.DType, Shape: c.Shape}) {
			return nil, fmt.Errorf("the array %s has %d bytes for %s%v", a.Name, len(a.Bytes), a.DType, a.Shape)
		}
		m.columns = append(m.columns, c)
	}
	return m, nil
}

// Column returns one of the map's own columns, by its name without ColumnPrefix.
func Column(env bundle.Env, name string) tensor.Value { return env.Data[ColumnPrefix+name] }

// Join concatenates vectors, which may be empty.
func Join(parts ...tensor.Value) tensor.Value {
	var kept []any
	for _, p := range parts {
		if p.Size() > 0 {
			kept = append(kept, p)
		}
	}
	return tensor.Concat(0, kept...)
}

// TraceStretch multiplies z by 1 + stretches along the rows of the map's column "directions".
func TraceStretch(env bundle.Env, stretches []float64, z tensor.Value) tensor.Value {
	if len(stretches) == 0 {
		return z
	}
	directions := Column(env, "directions")
	return z.Add(directions.MatMul(z).Mul(vec.Vector(stretches)).MatMul(directions))
}
