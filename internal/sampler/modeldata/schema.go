package modeldata

// This file describes a model's sites as a run stores them.

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
)

// CoordinateLabel names an unconstrained coordinate by its element, or by its site if the two don't correspond. It
// returns "" for a negative axis.
func CoordinateLabel(m *model.Manifest, axis int) string {
	for _, site := range m.Sites {
		at := axis - site.Offset
		if !site.IsLatent() || at < 0 || at >= site.UnconstrainedSize {
			continue
		}
		if site.Kind == model.Auxiliary {
			return strings.TrimSuffix(site.Name, "_base")
		}
		if labels := store.Labels(SiteOf(m, site, store.Latent)); len(labels) == site.UnconstrainedSize {
			return labels[at]
		}
		return site.Name
	}
	return ""
}

// SchemaOf returns the schema of the stored sites, omitting those without elements.
func SchemaOf(c plan.Config, m *model.Manifest) (store.Schema, error) {
	s := store.Schema{SampleStats: true, Stats: StatisticSites(c.Chain(0).Statistics()[scalar.Common:])}
	for _, site := range m.Kept() {
		if c.Keeps(site.Name) {
			s.Sites = append(s.Sites, SiteOf(m, site, KindOf(site.Kind)))
		}
	}
	if len(s.Sites) == 0 {
		return s, &plan.InputError{Err: message.New("no site is left to store: --save and --exclude leave none")}
	}
	return s, nil
}

// StatisticSites returns the sites that store a sampler's statistics.
func StatisticSites(statistics []scalar.Statistic) (sites []store.Site) {
	for _, own := range statistics {
		sites = append(sites, store.Site{Name: own.Name, Shape: []int{}, DType: store.DType(own.Type.String())})
	}
	return sites
}

// SiteOf converts a model's site to the store's description.
func SiteOf(m *model.Manifest, site model.SiteInfo, kind store.Kind) store.Site {
	out := store.Site{Name: site.Name, Shape: site.Shape, Dims: site.Dims, DType: store.DType(site.DType), Kind: kind, Centred: site.Centred, FromOne: site.FromOne}
	for _, dim := range site.Dims {
		if names, ok := m.Coords[dim]; ok {
			if out.Coords == nil {
				out.Coords = map[string][]string{}
			}
			out.Coords[dim] = names
		}
	}
	return out
}

// KindOf returns the store's kind for a site that is not observed.
func KindOf(k model.Kind) store.Kind {
	switch k {
	case model.Latent:
		return store.Latent
	case model.Auxiliary:
		return store.Auxiliary
	case model.Discrete:
		return store.Discrete
	}
	return store.Deterministic
}

// CheckSites returns an error for names in Save or Exclude that are not stored sites.
func CheckSites(c plan.Config, kept []model.SiteInfo) error {
	var names []string
	for _, s := range kept {
		names = append(names, s.Name)
	}
	var problems []error
	for _, name := range slices.Concat(c.Save, c.Exclude) {
		if !slices.Contains(names, name) {
			problems = append(problems, fmt.Errorf("the model stores no site %q (sites: %s)", name, strings.Join(names, ", ")))
		}
	}
	return errors.Join(problems...)
}
