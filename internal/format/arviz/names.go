package arviz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
)

// Variables and dimensions share one namespace in netCDF and Zarr: a variable named like a dimension is mistaken for
// its coordinates, or lost. A variable keeps its name unless that is chain or draw. A conflicting dimension is renamed
// after its variable, as ArviZ does.

// renamedPrefix is prepended to a site called chain or draw, as in CSV files.
const renamedPrefix = "site:"

// Put adds a variable under an unused name. Its first fixed dimensions keep their names, and site supplies the
// coordinates of the others.
func (g *Group) Put(v Variable, fixed int, site store.Site) {
	wanted := v.Dims
	v.Name, v.Dims, v.ModelDims = g.uniqueName(v.Name), slices.Clone(wanted[:fixed]), wanted
	if !slices.Contains(drawn, v.Name) { // which only a verbatim name can be
		g.evict(v.Name)
	}
	for i, n := range v.Shape[fixed:] {
		asked := ""
		if fixed+i < len(wanted) {
			asked = wanted[fixed+i]
		}
		dim, names := g.clean(asked), site.Coords[asked]
		if len(names) != n || n == 0 {
			names = nil
		}
		reserved := slices.Contains(drawn, dim) || g.has(dim)
		if dim == "" || reserved || dim == v.Name || slices.Contains(v.Dims, dim) || !g.fits(dim, n, names) {
			dim = g.dimensionOf(v.Name, i, n, names)
		}
		if reserved || g.clean(asked) != asked {
			g.note("dimension", asked, dim)
		}
		g.label(dim, names)
		v.Dims = append(v.Dims, dim)
	}
	g.Variables = append(g.Variables, v)
}

// clean replaces the characters that a folder name cannot contain.
func (g *Group) clean(name string) string {
	if g.Verbatim {
		return name
	}
	return strings.TrimLeft(strings.NewReplacer("/", "_", `\`, "_").Replace(name), ".")
}

// uniqueName returns a valid variable name that the group does not use yet.
func (g *Group) uniqueName(asked string) string {
	name := g.clean(asked)
	if slices.Contains(drawn, name) && !g.Verbatim {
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

// has reports whether a variable has the given name.
func (g *Group) has(name string) bool {
	return slices.ContainsFunc(g.Variables, func(v Variable) bool { return v.Name == name })
}

// fits reports whether a dimension's length and coordinates agree with all variables that use it.
func (g *Group) fits(dim string, n int, names []string) bool {
	if names != nil && g.Coords[dim] != nil && !slices.Equal(names, g.Coords[dim]) {
		return false
	}
	return !slices.ContainsFunc(g.Variables, func(v Variable) bool {
		i := slices.Index(v.Dims, dim)
		return i >= 0 && v.Shape[i] != n
	})
}

// dimensionOf returns an unused name for dimension i of a variable.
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

// evict renames the dimension, if any, whose name a variable is about to take.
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
