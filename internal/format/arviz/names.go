package arviz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/store"
)

// Arrays and dimensions share one namespace in netCDF and Zarr: an array that is called like a dimension is taken for
// its coordinates, or is lost. An array keeps its name unless that is chain or draw; a dimension gives way, and is
// called after its array as ArviZ does.

// renamedPrefix begins the name of a site called chain or draw, as in CSV files.
const renamedPrefix = "site:"

// Put adds a variable under a name that is free. The first fixed of its dimensions keep their names. site has the
// coordinates of the others.
func (g *Group) Put(v Variable, fixed int, site store.Site) {
	wanted := v.Dims
	v.Name, v.Dims = g.free(v.Name), slices.Clone(wanted[:fixed])
	g.evict(v.Name)
	for i, n := range v.Shape[fixed:] {
		asked := ""
		if fixed+i < len(wanted) {
			asked = wanted[fixed+i]
		}
		dim, names := clean(asked), site.Coords[asked]
		if len(names) != n || n == 0 {
			names = nil
		}
		reserved := slices.Contains(drawn, dim) || g.has(dim)
		if dim == "" || reserved || dim == v.Name || slices.Contains(v.Dims, dim) || !g.fits(dim, n, names) {
			dim = g.dimensionOf(v.Name, i, n, names)
		}
		if reserved || clean(asked) != asked {
			g.note("dimension", asked, dim)
		}
		g.label(dim, names)
		v.Dims = append(v.Dims, dim)
	}
	g.Variables = append(g.Variables, v)
}

// clean returns a name without what a folder can't be called.
func clean(name string) string {
	return strings.TrimLeft(strings.NewReplacer("/", "_", `\`, "_").Replace(name), ".")
}

// free returns the name of an array as files have it, unlike those that the group has.
func (g *Group) free(asked string) string {
	name := clean(asked)
	if slices.Contains(drawn, name) {
		name = renamedPrefix + name
	}
	for name == "" || g.has(name) {
		name += "_"
	}
	if name != asked {
		g.note("variable", asked, name)
	}
	return name
}

func (g *Group) note(what, asked, name string) {
	if note := fmt.Sprintf("the %s %q is called %q", what, asked, name); !slices.Contains(g.Renamed, note) {
		g.Renamed = append(g.Renamed, note)
	}
}

// has reports whether an array has a name.
func (g *Group) has(name string) bool {
	return slices.ContainsFunc(g.Variables, func(v Variable) bool { return v.Name == name })
}

// fits reports whether a dimension can have a length and coordinates: no array has it with others.
func (g *Group) fits(dim string, n int, names []string) bool {
	if names != nil && g.Coords[dim] != nil && !slices.Equal(names, g.Coords[dim]) {
		return false
	}
	return !slices.ContainsFunc(g.Variables, func(v Variable) bool {
		i := slices.Index(v.Dims, dim)
		return i >= 0 && v.Shape[i] != n
	})
}

// dimensionOf returns a free name for dimension i of an array.
func (g *Group) dimensionOf(array string, i, n int, names []string) string {
	dim := fmt.Sprintf("%s_dim_%d", array, i)
	for g.has(dim) || !g.fits(dim, n, names) {
		dim += "_"
	}
	return dim
}

func (g *Group) label(dim string, names []string) {
	if names == nil {
		return
	}
	if g.Coords == nil {
		g.Coords = map[string][]string{}
	}
	g.Coords[dim] = names
}

// evict renames the dimension, if there is one, whose name an array is about to get.
func (g *Group) evict(name string) {
	for _, v := range g.Variables {
		i := slices.Index(v.Dims, name)
		if i < 0 {
			continue
		}
		own := i
		if v.Dims[0] == drawn[0] {
			own -= len(drawn)
		}
		dim := g.dimensionOf(v.Name, own, v.Shape[i], g.Coords[name])
		if dim == name {
			dim += "_"
		}
		v.Dims[i] = dim
		g.label(dim, g.Coords[name])
		g.note("dimension", name, dim)
	}
	delete(g.Coords, name)
}
