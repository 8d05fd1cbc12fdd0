package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/rng"
)

// Graph returns the dependency graph of a model in Graphviz's DOT language. Variables are grouped by plate; observed
// ones are filled and deterministic ones dashed.
func Graph(m *Model) (string, error) {
	s, err := StructureOf(m)
	if err != nil {
		return "", err
	}
	return s.DOT(m.Name), nil
}

// groping gives every latent site an arbitrary value, even if its distribution has no sampler.
type groping struct {
	passive
	key rng.Key
}

func (h groping) Process(s *Site) {
	if !s.wanted() {
		return
	}
	if x := (starting{key: h.key}).draw(s); x.IsValid() {
		s.give(x)
		return
	}
	b := s.bijector()
	s.unconstrain(b, h.key.Site(s.Name).Uniform(b.UnconstrainedShape(s.shape())...), false)
}

// DOT returns the structure in Graphviz's DOT language.
func (g *Structure) DOT(name string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "digraph %q {\n", name)
	g.cluster(&b, nil, g.Sites)
	for _, s := range g.Sites {
		for _, parent := range s.Parents {
			fmt.Fprintf(&b, "  %q -> %q;\n", parent, s.Name)
		}
	}
	b.WriteString("}\n")
	return b.String()
}

// cluster writes the sites inside the given plates, with a subgraph for each nested plate.
func (g *Structure) cluster(b *strings.Builder, plates []string, sites []StructureSite) {
	indent := strings.Repeat("  ", len(plates)+1)
	inner := map[string][]StructureSite{}
	var order []string
	for _, s := range sites {
		if len(s.Plates) == len(plates) {
			fmt.Fprintf(b, "%s%q [%s];\n", indent, s.Name, s.drawing())
			continue
		}
		p := s.Plates[len(plates)]
		if inner[p] == nil {
			order = append(order, p)
		}
		inner[p] = append(inner[p], s)
	}
	for _, p := range order {
		path := append(slices.Clone(plates), p)
		fmt.Fprintf(b, "%ssubgraph %q {\n", indent, "cluster_"+strings.Join(path, "/"))
		fmt.Fprintf(b, "%s  label=%q;\n", indent, fmt.Sprintf("%s: %d", p, g.size(p)))
		g.cluster(b, path, inner[p])
		fmt.Fprintf(b, "%s}\n", indent)
	}
}

// size returns how many elements a plate has.
func (g *Structure) size(plate string) int {
	for _, p := range g.Plates {
		if p.Name == plate {
			return p.Size
		}
	}
	return 0
}

// drawing returns the attributes of a site's node.
func (s *StructureSite) drawing() string {
	switch {
	case s.Kind == Observed:
		return fmt.Sprintf("label=%q, style=filled, fillcolor=grey", s.Name+" ~ "+s.Distribution)
	case s.Kind == Deterministic || s.Kind == ParamSite:
		return "style=dashed"
	case s.Kind == FactorSite:
		return "shape=box"
	case s.Distribution != "":
		return fmt.Sprintf("label=%q", s.Name+" ~ "+s.Distribution)
	}
	return ""
}
