// Package arviz writes groups of labelled arrays in the InferenceData schema of ArviZ (Kumar et al. 2019), as netCDF-4
// or Zarr. A group, such as posterior or sample_stats, is an xarray dataset: variables with named dimensions, and
// coordinates that label the elements of each dimension.
package arviz

import (
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
)

// Group is a group of ArviZ's schema: posterior, sample_stats, ….
type Group struct {
	Name      string
	Variables []Variable
	Coords    map[string][]string // labels by dimension; other dimensions are numbered from 0
	Renamed   []string            // notes on variables and dimensions that had to be renamed
	// Verbatim keeps the names that files can't have. Dimensions still give way to arrays of the same name.
	Verbatim bool
}

// Variable is an array in row-major order.
type Variable struct {
	Name  string
	DType store.DType
	Shape []int
	Dims  []string
	Texts []string                // the elements of a string variable
	Write func(w io.Writer) error // writes the elements, little-endian, one byte per Bool

	ModelDims  []string    // the dimensions that were asked for, before Put made their names unique
	ModelDType store.DType // of data: the type that the model has them in, whereas DType may be wider
}

// The leading dimensions of draws.
var drawn = []string{"chain", "draw"}

// IsDrawn reports whether the variable's first dimensions are the chain and the draw.
func (v Variable) IsDrawn() bool { return slices.Equal(v.Dims[:min(len(v.Dims), len(drawn))], drawn) }

// Add adds the variable of a site, with the given leading dimensions.
func (g *Group) Add(site store.Site, first []string, shape []int, write func(io.Writer) error) {
	g.Put(Variable{Name: site.Name, DType: site.DType, Shape: shape, Dims: slices.Concat(first, site.Dims), Write: write},
		len(first), site)
}

// AddDraws adds variables with all draws of a run.
func (g *Group) AddDraws(arrays []*store.Array) {
	for _, a := range arrays {
		shape, site := a.Shape(), a.Site()
		g.Add(site, drawn, shape, func(w io.Writer) error {
			const together = 4096 // draws
			var piece []byte
			for chain := range shape[0] {
				for first := 0; first < shape[1]; first += together {
					var err error
					if piece, err = a.AppendRaw(piece[:0], chain, first, min(first+together, shape[1])); err != nil {
						return err
					}
					if _, err := w.Write(piece); err != nil {
						return fmt.Errorf("export: %w", err)
					}
				}
			}
			return nil
		})
	}
}

// Floats returns a Write function for the given values.
func Floats(x []float64) func(io.Writer) error {
	return func(w io.Writer) error {
		b := make([]byte, 0, 8*len(x))
		for _, v := range x {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
		}
		_, err := w.Write(b)
		return err
	}
}

// dimensions returns a group's dimensions in order, each as its coordinate variable: labels, or integers from 0.
func (g *Group) dimensions() (out []Variable, err error) {
	lengths := map[string]int{}
	for _, v := range g.Variables {
		for i, dim := range v.Dims {
			if n, ok := lengths[dim]; ok && n != v.Shape[i] {
				return nil, fmt.Errorf("export: the dimension %s of %s has the lengths %d and %d", dim, g.Name, n,
					v.Shape[i])
			}
			lengths[dim] = v.Shape[i]
		}
	}
	for _, dim := range slices.SortedFunc(maps.Keys(lengths), byOrder(g.Variables)) {
		n := lengths[dim]
		v := Variable{Name: dim, DType: store.I64, Shape: []int{n}, Dims: []string{dim}, Texts: g.Coords[dim]}
		if v.Texts == nil {
			v.Write = func(w io.Writer) error {
				b := make([]byte, 0, 8*n)
				for i := range n {
					b = binary.LittleEndian.AppendUint64(b, uint64(i))
				}
				_, err := w.Write(b)
				return err
			}
		}
		out = append(out, v)
	}
	return out, nil
}

// byOrder orders dimensions by their first occurrence in the variables.
func byOrder(all []Variable) func(a, b string) int {
	at := map[string]int{}
	for _, v := range all {
		for _, dim := range v.Dims {
			if _, ok := at[dim]; !ok {
				at[dim] = len(at)
			}
		}
	}
	return func(a, b string) int { return at[a] - at[b] }
}
