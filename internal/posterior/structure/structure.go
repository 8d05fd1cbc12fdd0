package structure

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/posterior/structure/coordinates"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Structure describes the Hessian of a log density in coordinates v, which may differ from the position.
type Structure struct {
	// Coordinates: (v f[D], columns…) → (position f[D], log|det ∂position/∂v| f[]). It is nil if v is the position.
	Coordinates *tensor.Func
	// Invert converts positions to v. It takes about as long as Analyse, and is nil if Coordinates is.
	Invert func(positions [][]float64) ([][]float64, error)
	// Density: (v f[D], columns…) → the log density of v, Jacobian included. It is nil if Coordinates is.
	Density *tensor.Func
	Global  []int32      // coefficients, scales and correlations: elements of v, ascending
	Local   []int32      // the other elements, ascending
	Group   []int32      // for each of Local: its site, or its row or column of a matrix site, numbered from 0
	Graph   sparse.Graph // which of Local (by index into Local) meet in the Hessian, apart from dense reductions
	// LogScale says that the density takes the exponential of a scalar parameter, which is how an unconstrained one becomes a scale.
	LogScale bool
	// Detached: (v f[D], anchor f[D], columns…) → (log density f[], gradient in v f[D]). Every dense reduction of local
	// elements that is used nonlinearly (a soft sum-to-zero constraint, u − mean(u)) is computed from anchor, so that
	// the Hessian in Local has the pattern Graph. It is nil if there is no such reduction.
	Detached *tensor.Func
}

// GlobalIn returns the elements of Global in a range of v.
func (s *Structure) GlobalIn(offset, size int) []int32 {
	from, _ := slices.BinarySearch(s.Global, int32(offset))
	to, _ := slices.BinarySearch(s.Global, int32(offset+size))
	return s.Global[from:to]
}

// HasField reports whether more than a few elements of one group are connected, as in a spatial field or a time series.
func (s *Structure) HasField() bool {
	seen := make([]bool, len(s.Local))
	for root := range int32(len(seen)) {
		seen[root] = true
		for component, i := []int32{root}, 0; i < len(component); i++ {
			for _, j := range s.Graph.Neighbours(int(component[i])) {
				if !seen[j] && s.Group[j] == s.Group[root] {
					seen[j], component = true, append(component, j)
				}
			}
			if len(component) > few {
				return true
			}
		}
	}
	return false
}

// few is the most elements of an array that is treated as a handful of scalars: a site of coefficients, a reduction
// whose terms may all interact, the results of the reductions to detach. A dense block of that size costs as many
// gradients to measure, and little to factorise.
const few = 32

// Analyse returns the structure of an unreduced bundle. It returns an error with the reason if the Hessian is dense or
// the program cannot be analysed. If the model has no local elements, Local is empty and there is no error.
func Analyse(b *bundle.Bundle, columns []dataset.Column) (_ *Structure, err error) {
	defer catch(&err)
	for _, site := range b.Manifest.Sites {
		if site.Drawn {
			return nil, fmt.Errorf("%s is a discrete parameter", site.Name)
		}
	}
	if len(b.LogDensity.In) != 1+len(columns) {
		return nil, errors.New("the log density subsamples its data")
	}
	for _, c := range columns {
		if len(c.Bytes) != c.DType.Size()*tensor.NumElements(c.Shape) {
			return nil, fmt.Errorf("column %s is not in memory", c.Name)
		}
	}
	density, err := b.PlainDensity()
	if err != nil {
		return nil, err
	}
	if s, err := sparsified(density, columns, &b.Manifest); err == nil && s != nil && len(s.Local) > 0 {
		return s, nil
	}
	return analyse(density, columns, &b.Manifest)
}

// sparsified returns the structure after a change of variables that makes the Hessian sparse, or nil if there is none.
func sparsified(density *tensor.Func, columns []dataset.Column, m *bundle.Manifest) (_ *Structure, err error) {
	defer catch(&err)
	data := func(param int) *tensor.Array { return columns[param-1].Shared() }
	forward, rewritten, err := coordinates.Sparsify(density, data, m)
	if err != nil || forward == nil {
		return nil, err
	}
	s, err := analyse(rewritten, columns, m)
	if err != nil {
		return nil, err
	}
	s.Coordinates, s.Density = forward, rewritten
	s.Invert = func(positions [][]float64) ([][]float64, error) {
		return coordinates.Invert(density, data, m, positions)
	}
	return s, nil
}

// analyse returns the structure of density: (v, columns…) → log density.
func analyse(density *tensor.Func, columns []dataset.Column, m *bundle.Manifest) (_ *Structure, err error) {
	defer catch(&err)
	params := newParameters(m)
	params.promoteScalars() // before the run too, which can then skip what depends only on them
	in := newInterpreter(density, params)
	in.run(columns)
	params.promoteScalars()
	p := newPattern(in.sets, &in.interactions)
	graph := p.graph()
	if params.promoteHubs(p.local, graph) {
		graph = params.restrict(p.local, graph)
	}
	s := &Structure{Graph: graph, LogScale: hasLogScale(density, in.active)}
	s.Global, s.Local = params.split()
	s.Group = params.groups(s.Local)
	if dense := p.denseReductions(); len(dense) > 0 && len(s.Local) > 0 {
		if s.Detached, err = detach(density, dense); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// refusal is the panic that ends an analysis early.
type refusal string

// catch turns a panic into an error. That includes bugs: the caller can always sample without the structure.
func catch(err *error) {
	switch r := recover().(type) {
	case nil:
	case refusal:
		*err = errors.New(string(r))
	default:
		*err = fmt.Errorf("the log density cannot be analysed: %v", r)
	}
}
