package hypothesis

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// The names by which expressions refer to a run's parameters.

// maxElements limits a site that is used whole: 2,000 elements of 4,000 draws take 64 MB for each operation.
const maxElements = 2000

// reference is an element of a site, or the whole site if element is negative.
type reference struct {
	site    *store.Site
	element int
}

// String returns the name that the summary has for it.
func (r reference) String() string {
	if r.element < 0 {
		return r.site.Name
	}
	return store.Labels(*r.site)[r.element]
}

// parameters are the stored sites of a run.
type parameters struct {
	draws results.Draws
	names map[string]reference
	shift map[string][]float64 // by site, what is added to the draws of each element; nil for nothing
}

func newParameters(run *fitted.Run) *parameters {
	p, sites := &parameters{draws: run.Draws, names: map[string]reference{}}, run.Info.Schema.Sites
	for i := range sites {
		if run.IsFormula() {
			p.addBrmsNames(&sites[i])
		}
	}
	for i := range sites { // a site's own name takes precedence
		p.names[sites[i].Name] = reference{&sites[i], -1}
	}
	return p
}

// addBrmsNames adds the names that brms gives to a formula's coefficients: b_x for x, b_windownew and windownew for
// window[new], and sd_g__x for sd_g[x].
func (p *parameters) addBrmsNames(site *store.Site) {
	if strings.HasPrefix(site.Name, "r_") {
		return
	}
	p.names["b_"+site.Name] = reference{site, -1}
	if len(site.Shape) != 1 || len(site.Coords) == 0 || site.Size() > maxElements {
		return
	}
	for i, label := range store.Labels(*site) {
		level, ref := label[len(site.Name)+1:len(label)-1], reference{site, i}
		if strings.HasPrefix(site.Name, "sd_") || strings.HasPrefix(site.Name, "cor_") {
			p.names[site.Name+"__"+strings.ReplaceAll(level, ",", "__")] = ref
		} else if wordPattern().FindString(level) == level { // so that a-1 stays a difference if a has the level -1
			p.names[site.Name+level], p.names["b_"+site.Name+level] = ref, ref
		}
	}
}

// longest returns the longest name that text begins with, and that does not end within a word; "" if there is none.
func (p *parameters) longest(text string) (found string) {
	for name := range p.names {
		if len(name) > len(found) && strings.HasPrefix(text, name) && !wordPattern().MatchString(text[len(name):]) {
			found = name
		}
	}
	return found
}

func (p *parameters) siteNames() (names []string) {
	for _, s := range p.draws.Run().Schema.Sites {
		if s.Kind != store.Auxiliary {
			names = append(names, s.Name)
		}
	}
	return names
}

// referenceLevel returns the level that an axis of a formula's coefficients leaves out, if it has treatment contrasts.
func (p *parameters) referenceLevel(site *store.Site, dim string) (level string, ok bool) {
	factor, ok := strings.CutSuffix(strings.TrimRight(dim, "0123456789"), "_compared")
	levels := p.draws.Run().ReferenceLevels
	if own, differs := levels[factor+" in "+site.Name]; differs {
		return own, ok
	}
	level, known := levels[factor]
	return level, ok && known && !slices.Contains(site.Coords[dim], level)
}

// hasNumericLabels reports whether a number could be a label of one of a site's elements, or a reference level.
func (p *parameters) hasNumericLabels(site *store.Site) bool {
	return slices.ContainsFunc(site.Dims, func(dim string) bool {
		labels := site.Coords[dim]
		if level, ok := p.referenceLevel(site, dim); ok {
			labels = append(slices.Clip(labels), level)
		}
		return slices.ContainsFunc(labels, func(label string) bool { _, err := strconv.ParseFloat(label, 64); return err == nil })
	})
}

// The results of element that are no index.
const (
	noElement        = -1
	referenceElement = -2 // the reference level of a factor, whose coefficient is 0
)

// element returns the element whose index in brackets begins text, and the length of that index.
// An index is a label or a position. Where labels are numbers, such as groups 1 to 20, it is never a position.
func (p *parameters) element(site *store.Site, text string) (element, length int) {
	byName := map[string]int{}
	if !p.hasNumericLabels(site) {
		for i, name := range store.FlatNames(*site) {
			byName[name] = i
		}
	}
	if len(site.Dims) == 1 {
		if level, ok := p.referenceLevel(site, site.Dims[0]); ok {
			byName[site.Name+"["+level+"]"] = referenceElement
		}
	}
	for i, label := range store.Labels(*site) {
		byName[label] = i
	}
	for end := range len(text) {
		if text[end] != ']' { // a label may contain one, too
			continue
		}
		parts := strings.Split(text[1:end], ",")
		for k := range parts {
			parts[k] = strings.Trim(parts[k], ` "'`)
		}
		for _, index := range []string{text[1:end], strings.Join(parts, ",")} {
			if i, found := byName[site.Name+"["+index+"]"]; found {
				return i, end + 1
			}
		}
	}
	return noElement, 0
}

func (p *parameters) read(ctx context.Context, ref reference) (v value, err error) {
	wanted := []store.Element{{Site: ref.site.Name, Index: max(ref.element, 0)}}
	if ref.element < 0 && ref.site.Size() > 1 {
		v.labels = store.Labels(*ref.site)
		for i := 1; i < len(v.labels); i++ {
			wanted = append(wanted, store.Element{Site: ref.site.Name, Index: i})
		}
	}
	all, err := p.draws.Elements(ctx, store.Sampling, p.draws.Len(store.Sampling), wanted)
	for i, chains := range all {
		draws := slices.Concat(chains...)
		if shift := p.shift[ref.site.Name]; shift != nil {
			for d := range draws {
				draws[d] += shift[wanted[i].Index]
			}
		}
		v.elements = append(v.elements, draws)
	}
	return v, err
}

func (p *parameters) constant(x float64) value {
	n := p.draws.Run().Settings.Chains * p.draws.Len(store.Sampling)
	return value{elements: [][]float64{slices.Repeat([]float64{x}, n)}, constant: true}
}
