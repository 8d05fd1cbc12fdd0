// Package arviz writes groups of arrays with named dimensions as ArviZ and xarray read them: netCDF-4 and Zarr.
package arviz

import (
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/store"
)

// Group is a group of ArviZ's schema: posterior, sample_stats, ….
type Group struct {
	Name      string
	Variables []Variable
	Coords    map[string][]string // names of the elements of dimensions; others have numbers from 0
	Renamed   []string            // says which variables and dimensions couldn't keep their names
}

// Variable is an array in row-major order.
type Variable struct {
	Name  string
	DType store.DType
	Shape []int
	Dims  []string
	Texts []string                // in the place of numbers
	Write func(w io.Writer) error // writes its elements, little-endian, a Bool a byte
}

// The first dimensions of draws.
var drawn = []string{"chain", "draw"}

// Add adds an array that a site describes, whose first dimensions have names of their own.
func (g *Group) Add(site store.Site, first []string, shape []int, write func(io.Writer) error) {
	g.Put(Variable{Name: site.Name, DType: site.DType, Shape: shape, Dims: slices.Concat(first, site.Dims), Write: write}, len(first), site)
}

// AddDraws adds arrays of a run, all draws of them.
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

// Floats returns what writes numbers.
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

// dimensions returns the dimensions of a group in order, each with its coordinates as a variable: names, or numbers from 0.
func (g *Group) dimensions() (out []Variable, err error) {
	lengths := map[string]int{}
	for _, v := range g.Variables {
		for i, dim := range v.Dims {
			if n, ok := lengths[dim]; ok && n != v.Shape[i] {
				return nil, fmt.Errorf("export: the dimension %s of %s has the lengths %d and %d", dim, g.Name, n, v.Shape[i])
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

// byOrder compares dimensions by where variables have them first.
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
