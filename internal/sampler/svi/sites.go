package svi

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// siteGroup is a guide family and the sites that it covers.
type siteGroup struct {
	guide       string
	sites       []string
	coordinates []int
	rows        int   // for a batched guide, whose coordinates are ordered by row
	sizes       []int // sizes of its sites, in model order
}

// listable returns the guides that a guide list may contain.
func listable() []string {
	return []string{GuideNormal, GuideMultivariate, GuideLowRank, GuideBatched, GuideBatchedLowRank, GuideIAF, GuideBNAF, GuideDelta}
}

// requestedGroups parses Guide and GuideSites into groups, without coordinates.
func (c Config) requestedGroups() ([]siteGroup, error) {
	if !c.is(GuideList) {
		return []siteGroup{{guide: cmp.Or(c.Guide, GuideNormal), sites: strings.FieldsFunc(c.GuideSites, func(r rune) bool { return r == ',' })}}, nil
	}
	var out []siteGroup
	for entry := range strings.SplitSeq(c.GuideSites, ",") {
		guide, sites, _ := strings.Cut(entry, ":")
		s := siteGroup{guide: strings.TrimSpace(guide), sites: strings.Fields(sites)}
		if len(s.sites) == 0 {
			return nil, message.New("--guide list: want --guide-sites with a guide for each group of sites, as in 'multivariate: mu tau, delta: sigma'")
		}
		if !slices.Contains(listable(), s.guide) {
			return nil, message.Errorf("--guide-sites: %q cannot be used in a guide list: want one of %s", s.guide, strings.Join(listable(), ", "))
		}
		out = append(out, s)
	}
	return out, nil
}

// has reports whether the guide, or any guide in its list, is one of the given ones.
func (c Config) has(guides ...string) bool {
	all, _ := c.requestedGroups()
	return slices.ContainsFunc(all, func(s siteGroup) bool { return slices.Contains(guides, s.guide) })
}

// Modes returns the sites to which a guide list assigns a delta guide.
func (c Config) Modes() (sites []string) {
	all, _ := c.requestedGroups()
	for _, s := range all {
		if s.guide == GuideDelta {
			sites = append(sites, s.sites...)
		}
	}
	return sites
}

// coordinatesOf returns the coordinates of the sites for which keep is true.
func coordinatesOf(m *bundle.Manifest, keep func(*bundle.SiteInfo) bool) (out []int) {
	for i := range m.Sites {
		if s := &m.Sites[i]; keep(s) {
			for k := range s.UnconstrainedSize {
				out = append(out, s.Offset+k)
			}
		}
	}
	return out
}

// Points returns the coordinates that get a point estimate, regardless of the guide for the others.
func (c Config) Points(m *bundle.Manifest) []int {
	modes := c.Modes()
	return coordinatesOf(m, func(s *bundle.SiteInfo) bool { return s.Point || slices.Contains(modes, s.Name) })
}

// siteGroups partitions all coordinates into non-empty groups. The model's parameters without a prior get a delta
// guide, and sites without a guide get a mean-field normal.
func (c Config) siteGroups(m *bundle.Manifest) ([]siteGroup, error) {
	all, err := c.requestedGroups()
	if err != nil {
		return nil, err
	}
	var latent, taken []string
	for _, s := range m.Sites {
		if s.UnconstrainedSize > 0 && !s.Point {
			latent = append(latent, s.Name)
		}
	}
	for i := range all {
		s := &all[i]
		for _, name := range s.sites {
			if !slices.Contains(latent, name) {
				return nil, message.Errorf("--guide-sites: the model has no continuous latent site %q (it has %s)", name, strings.Join(latent, ", "))
			}
			if slices.Contains(taken, name) {
				return nil, message.Errorf("--guide-sites: %q has two guides: remove it from one", name)
			}
		}
		if len(s.sites) == 0 {
			s.sites = latent
		}
		if err := s.locate(m); err != nil {
			return nil, err
		}
		taken = append(taken, s.sites...)
	}
	all = append(all,
		siteGroup{guide: GuideNormal, coordinates: coordinatesOf(m, func(s *bundle.SiteInfo) bool { return !s.Point && !slices.Contains(taken, s.Name) })},
		siteGroup{guide: GuideDelta, coordinates: coordinatesOf(m, func(s *bundle.SiteInfo) bool { return s.Point })})
	return slices.DeleteFunc(all, func(s siteGroup) bool { return len(s.coordinates) == 0 }), nil
}

// locate finds the coordinates of the group's sites. A batched guide keeps only the sites in the plate that contains
// the most coordinates.
func (s *siteGroup) locate(m *bundle.Manifest) error {
	among := func(site *bundle.SiteInfo) bool { return slices.Contains(s.sites, site.Name) }
	if s.guide != GuideBatched && s.guide != GuideBatchedLowRank {
		s.coordinates = coordinatesOf(m, among)
		for i := range m.Sites {
			if among(&m.Sites[i]) {
				s.sizes = append(s.sizes, m.Sites[i].UnconstrainedSize)
			}
		}
		return nil
	}
	var plate string
	for _, p := range m.Plates {
		if in, rows := inPlate(m, p.Name, among); len(in) > len(s.coordinates) {
			order := make([]int, m.Dimension)
			for i, at := range in {
				order[at] = rows[i]
			}
			slices.SortStableFunc(in, func(a, b int) int { return order[a] - order[b] })
			plate, s.coordinates, s.rows = p.Name, in, p.Size
		}
	}
	if plate == "" {
		return fmt.Errorf("the guide %s has a covariance for each row of a plate, and none of the sites (%s) is in one: use %s", s.guide, strings.Join(s.sites, ", "), strings.TrimPrefix(s.guide, "batched-"))
	}
	s.sites = slices.DeleteFunc(slices.Clone(s.sites), func(name string) bool { return !slices.Contains(m.Site(name).Dims, plate) })
	return nil
}

// inPlate returns the coordinates of the selected sites that lie in a plate, and the row of each.
func inPlate(m *bundle.Manifest, plate string, among func(*bundle.SiteInfo) bool) (coordinates, rows []int) {
	for i := range m.Sites {
		s := &m.Sites[i]
		axis := slices.Index(s.Dims, plate)
		if axis < 0 || !among(s) {
			continue
		}
		for k := range s.UnconstrainedSize {
			stride := max(1, s.UnconstrainedSize/tensor.NumElements(s.Shape[:axis+1]))
			coordinates, rows = append(coordinates, s.Offset+k), append(rows, k/stride%s.Shape[axis])
		}
	}
	return coordinates, rows
}

// width returns the number of coordinates that the group's guide models jointly.
func (s siteGroup) width() int { return len(s.coordinates) / max(1, s.rows) }

// sized fills in the default sizes of a group's guide. The rank and the number of flows follow NumPyro.
func (c Config) sized(s siteGroup) Config {
	switch s.guide {
	case GuideLowRank, GuideBatchedLowRank:
		c.GuideRank = cmp.Or(c.GuideRank, int(math.Round(math.Sqrt(float64(s.width())))))
	case GuideIAF:
		c.Flows, c.Hidden = cmp.Or(c.Flows, 3), cmp.Or(c.Hidden, min(max(s.width(), 8), 64))
	case GuideBNAF:
		c.Flows, c.Hidden = cmp.Or(c.Flows, 1), cmp.Or(c.Hidden, 8)
	}
	return c
}

// guideOf combines groups into one guide.
func (c Config) guideOf(all []siteGroup) Guide {
	s := all[0]
	n, sized := s.width(), c.sized(s)
	points := Stein{Dim: n, Particles: c.Particles, Points: true, Kernel: c.Stein, Arrays: s.sizes}
	g := map[string]Guide{
		GuideNormal: Normal{n}, GuideMultivariate: Multivariate{n}, GuideLowRank: LowRank{n, sized.GuideRank}, GuideDelta: Delta{n},
		GuideBatched: Batched{Multivariate{n}, s.rows}, GuideBatchedLowRank: Batched{LowRank{n, sized.GuideRank}, s.rows},
		GuideIAF: IAF{n, sized.Flows, sized.Hidden}, GuideBNAF: BNAF{n, sized.Flows, sized.Hidden},
		GuideStein: Stein{Dim: n, Particles: c.Particles, Kernel: c.Stein, Arrays: slices.Repeat(s.sizes, 2)}, GuideSVGD: points, GuideASVGD: points,
	}[s.guide]
	if len(all) == 1 && slices.IsSorted(s.coordinates) {
		return g
	}
	var others []int
	for _, x := range all[1:] {
		others = append(others, x.coordinates...)
	}
	slices.Sort(others)
	whole := slices.Sorted(slices.Values(slices.Concat(s.coordinates, others)))
	p := Partitioned{Guide: g, Chosen: indicesIn(whole, s.coordinates), Others: indicesIn(whole, others)}
	if len(all) > 1 {
		p.Rest = c.guideOf(all[1:])
	}
	return p
}

// indicesIn returns the index of each of some coordinates in a sorted list.
func indicesIn(sorted, some []int) []int {
	out := make([]int, len(some))
	for i, x := range some {
		out[i], _ = slices.BinarySearch(sorted, x)
	}
	return out
}
