package arviz

import (
	"io"
	"slices"

	"github.com/drey-sampler/drey/internal/format/hdf5"
	"github.com/drey-sampler/drey/internal/store"
)

// types maps drey's dtypes to HDF5's. netCDF has no booleans: xarray restores them from bytes with a dtype attribute.
var types = map[store.DType]hdf5.Type{
	store.F64: hdf5.F64, store.F32: hdf5.F32, store.I64: hdf5.I64, store.U64: hdf5.U64, store.I32: hdf5.I32,
	store.U32: hdf5.U32, store.Bool: hdf5.I8,
}

// WriteNetCDF writes a netCDF-4 file with the given string attributes.
func WriteNetCDF(w io.Writer, groups []Group, attributes [][2]string) error {
	root := &hdf5.Group{}
	for _, a := range attributes {
		root.Attributes = append(root.Attributes, hdf5.Attribute{Name: a[0], Value: a[1]})
	}
	dimensions := 0 // dimension IDs are global to the file
	for i := range groups {
		g, err := groups[i].hdf5(&dimensions)
		if err != nil {
			return err
		}
		g.Attributes = slices.Clone(root.Attributes)
		root.Groups = append(root.Groups, g)
	}
	return hdf5.Write(w, root)
}

func (g *Group) hdf5(numbered *int) (*hdf5.Group, error) {
	out := &hdf5.Group{Name: g.Name}
	dimensions, err := g.dimensions()
	if err != nil {
		return nil, err
	}
	scales := map[string]*hdf5.Array{}
	for _, v := range dimensions {
		a := array(v)
		a.Scale = true
		a.Attributes = append(a.Attributes, hdf5.Attribute{Name: "_Netcdf4Dimid", Value: int64(*numbered)})
		*numbered++
		scales[v.Name], out.Arrays = a, append(out.Arrays, a)
	}
	for _, v := range g.Variables {
		a := array(v)
		for _, dim := range v.Dims {
			a.Dims = append(a.Dims, scales[dim])
		}
		out.Arrays = append(out.Arrays, a)
	}
	return out, nil
}

func array(v Variable) *hdf5.Array {
	a := &hdf5.Array{Name: v.Name, Type: types[v.DType], Shape: v.Shape, Write: v.Write}
	if v.Texts != nil {
		a.Type, a.Texts = hdf5.Text, v.Texts
	}
	if v.DType == store.Bool {
		a.Attributes = []hdf5.Attribute{{Name: "dtype", Value: "bool"}}
	}
	return a
}
