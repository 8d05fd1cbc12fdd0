package model

import (
	"fmt"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Structure is the dependency graph of a model's sites.
type Structure struct {
	Sites  []StructureSite `json:"sites"` // in the order of the model: a site comes after those that it depends on
	Plates []PlateInfo     `json:"plates"`
}

// StructureSite is a site of a Structure.
type StructureSite struct {
	Name         string   `json:"name"`
	Kind         Kind     `json:"kind"`
	Distribution string   `json:"distribution,omitempty"`
	Plates       []string `json:"plates,omitempty"`  // outermost first
	Parents      []string `json:"parents,omitempty"` // the sites that it depends on directly
}

// StructureOf returns the structure of a model. Reparametrised sites appear as originally declared.
func StructureOf(m *Model) (_ *Structure, err error) {
	defer m.recovered(&err)
	switch {
	case m.imported != nil:
		return nil, fmt.Errorf("model %s: it was exported as programs, which do not record the dependencies between sites: numpyro.render_model draws it in Python", m.Name)
	case m.tracer != nil:
		out, err := m.traced(Task{Program: graphAlone})
		if err != nil {
			return nil, err
		}
		return out.Structure, nil
	}
	var t *Trace
	var plates []PlateInfo
	densities := map[*Site]tensor.Value{}
	f, err := m.trace("graph", keyParams(), nil, func(p Program, key, _ []tensor.Value) []result {
		plates = nil
		k := keyOf(key, rng.PurposeSite)
		t = Record(p.With(handle(cutting{}), handle(allRows{found: &plates}), handle(redrawing{}), handle(groping{key: k}), Seed(k)))
		var out []result
		for _, s := range t.Sites {
			if s.logProb.IsValid() {
				densities[s] = s.LogDensity()
				out = append(out, result{s.Name, densities[s]})
			}
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	return &Structure{Sites: newLinks(t, f, densities).sites(t), Plates: uniquePlates(plates)}, nil
}

// cutting wraps each site's value in its own instruction, at which the dependency search stops.
type cutting struct{ passive }

func (cutting) Postprocess(s *Site) {
	if s.Kind != PlateSite && s.Value.IsValid() {
		s.Value = s.Value.StopGradient()
	}
}

// links find the sites that a value is computed from.
type links struct {
	of    map[*tensor.Node]*Site        // the site whose value a node is
	loops map[*tensor.Node]*tensor.Node // the control flow node of each region parameter

	densities map[*Site]tensor.Value
}

func newLinks(t *Trace, f *tensor.Func, densities map[*Site]tensor.Value) links {
	l := links{map[*tensor.Node]*Site{}, map[*tensor.Node]*tensor.Node{}, densities}
	for _, s := range t.Sites {
		if s.Value.IsValid() && s.Kind != FactorSite {
			l.of[s.Value.Node()] = s
		}
	}
	for n, s := range maps.Clone(l.of) {
		l.within(n, s)
	}
	l.enter(f.Body)
	return l
}

// enter maps region parameters to their control flow nodes.
func (l links) enter(r *tensor.Region) {
	for _, n := range r.Nodes {
		for _, inner := range n.Regions {
			for _, p := range inner.Params {
				l.loops[p.Node()] = n
			}
			l.enter(inner)
		}
	}
}

// within attributes to a site the nodes that hold its value inside Scan steps and Cond branches.
func (l links) within(n *tensor.Node, s *Site) {
	l.of[n] = s
	if n.Op != tensor.OpGet {
		return
	}
	if around := n.In[0].Node(); around.Op == tensor.OpScan || around.Op == tensor.OpCond {
		for _, r := range around.Regions {
			l.within(r.Results[n.Attr.Index].Node(), s)
		}
	}
}

// sites returns the sites of the structure. It omits auxiliary sites, which are only reparametrisations.
func (l links) sites(t *Trace) []StructureSite {
	family := map[string]string{}
	for _, s := range t.Sites {
		if s.stands != nil {
			family[s.stands.Name] = s.distribution()
		}
	}
	var out []StructureSite
	for _, s := range t.Sites {
		if s.Kind == Auxiliary {
			continue
		}
		g := StructureSite{Name: s.Name, Kind: s.Kind, Parents: l.parents(t, s)}
		for _, p := range s.Plates {
			g.Plates = append(g.Plates, p.Name)
		}
		if s.Dist != nil {
			g.Distribution = s.distribution()
		}
		if name, ok := family[s.Name]; ok {
			g.Kind, g.Distribution = Latent, name
		}
		out = append(out, g)
	}
	return out
}

// sources returns the inputs of a node. In control flow it follows each state element or result separately, so that a
// trend's slope doesn't depend on its level merely because both are carried.
func (l links) sources(n *tensor.Node) []tensor.Value {
	around, i := l.loops[n], n.Attr.Index
	if n.Op == tensor.OpGet {
		around = n.In[0].Node()
	}
	if around == nil {
		out := n.In
		for _, r := range n.Regions {
			out = slices.Concat(out, r.Results)
		}
		return out
	}
	var out []tensor.Value
	carried := around.Op == tensor.OpWhile || around.Op == tensor.OpScan && i < around.Attr.Index
	if carried || n.Op == tensor.OpParam { // the initial state, a scanned input, or an argument
		out = append(out, around.In[i])
	}
	switch {
	case around.Op == tensor.OpWhile:
		out = append(out, around.Regions[0].Results[0], around.Regions[1].Results[i])
	case around.Op == tensor.OpCond:
		out = append(out, around.In[0], around.Regions[0].Results[i], around.Regions[1].Results[i])
	case carried || n.Op == tensor.OpGet:
		out = append(out, around.Regions[0].Results[i])
	}
	return out
}

// parents returns the names of the sites that s depends on, in the order of the model.
func (l links) parents(t *Trace, s *Site) (out []string) {
	found, seen := map[*Site]bool{}, map[*tensor.Node]bool{}
	var visit func(n *tensor.Node)
	visit = func(n *tensor.Node) {
		if n == nil || seen[n] {
			return
		}
		seen[n] = true
		if other := l.of[n]; other != nil && other != s {
			found[other] = true
			return
		}
		for _, v := range l.sources(n) {
			visit(v.Node())
		}
	}
	if d, ok := l.densities[s]; ok {
		visit(d.Node())
	} else if s.Value.IsValid() {
		visit(s.Value.Node())
	}
	for _, other := range t.Sites {
		if found[other] && other.Kind != Auxiliary && !slices.Contains(out, other.Name) {
			out = append(out, other.Name)
		}
	}
	return out
}
