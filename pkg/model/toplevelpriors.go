package model

// This file finds the priors that have no latent hyperparameters.

import (
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TopLevelPrior is a prior without latent hyperparameters.
type TopLevelPrior struct {
	Sites []string // one, or several where a factor adds up their priors, as lprior does in the Stan programs of brms
	Terms []string // the results of Bundle.SiteLogDensity whose sum is its log density
	// NonCentred says that the model multiplies a vector among Sites by another parameter, like z in mu + tau * z. Its
	// prior then defines a population distribution, and is top-level in form only.
	NonCentred bool
}

// TopLevelPriors finds the top-level priors of a model by a dataflow analysis of Bundle.SiteLogDensity, so that it works
// for every front end. They are the densities of continuous latent sites that depend on no other site. For a site with
// a flat density, such as every parameter of a Stan program, they are the factors that depend on it alone and on no
// data.
func TopLevelPriors(b *Bundle) []TopLevelPrior {
	f := b.SiteLogDensity
	if f == nil {
		return nil
	}
	a := analyseDataflow(&b.Manifest, f)
	flat := map[*SiteInfo]bool{}
	for i, out := range f.Out {
		if s := b.Manifest.Site(out.Name); s != nil && s.IsLatent() {
			flat[s] = !a.of[f.Body.Results[i].Node()].varies()
		}
	}
	var priors []TopLevelPrior
	for i, out := range f.Out {
		term := f.Body.Results[i].Node()
		var sites []*SiteInfo
		if s := b.Manifest.Site(out.Name); s == nil {
			sites = a.factorSites(term, flat)
		} else if d := a.of[term]; d.site == s && !d.several {
			sites = []*SiteInfo{s}
		}
		if len(sites) == 0 || slices.ContainsFunc(sites, func(s *SiteInfo) bool { return s.Drawn }) {
			continue
		}
		var p TopLevelPrior
		for _, s := range sites {
			p.Sites, p.NonCentred = append(p.Sites, s.Name), p.NonCentred || a.scaled[s]
		}
		at := slices.IndexFunc(priors, func(q TopLevelPrior) bool { return slices.Equal(q.Sites, p.Sites) })
		if at < 0 {
			at, priors = len(priors), append(priors, p)
		}
		priors[at].Terms = append(priors[at].Terms, out.Name)
	}
	return priors
}

// dependence is what a value is computed from.
type dependence struct {
	site    *SiteInfo // a latent site, nil for none
	several bool      // and other latent sites
	// data is the size of the largest constant array, and namedColumn for a column of the data. Scalars don't count:
	// they are as likely to be hyperparameters.
	data int
	// response says that the value is a residual or has passed through an inverse link, so that a parameter which
	// multiplies it belongs to the likelihood and is no scale of the site.
	response bool
}

const namedColumn = math.MaxInt

func (d dependence) varies() bool { return d.site != nil }

func (d dependence) join(e dependence) dependence {
	if d.site == nil {
		d.site = e.site
	}
	d.several = d.several || e.several || e.site != nil && e.site != d.site
	d.data, d.response = max(d.data, e.data), d.response || e.response
	return d
}

// dataflow has the dependence of every instruction of a program that takes the position and the columns.
type dataflow struct {
	links
	position *tensor.Node
	latent   []*SiteInfo
	of       map[*tensor.Node]dependence
	scaled   map[*SiteInfo]bool // see TopLevelPrior.NonCentred
}

func analyseDataflow(m *Manifest, f *tensor.Func) *dataflow {
	a := &dataflow{
		links: links{loops: map[*tensor.Node]*tensor.Node{}}, position: f.Body.Params[0].Node(),
		of: make(map[*tensor.Node]dependence, len(f.Body.Nodes)), scaled: map[*SiteInfo]bool{},
	}
	a.enter(f.Body)
	for i := range m.Sites {
		if s := &m.Sites[i]; s.IsLatent() {
			a.latent = append(a.latent, s)
		}
	}
	a.of[a.position] = a.span(0, m.Dimension)
	for i, p := range f.In[1:] {
		size := tensor.NumElements(p.Shape)
		if size <= 1 {
			continue
		}
		if !strings.HasPrefix(p.Name, bundle.DataPrefix+"constant_") { // front ends call arrays in a model's code so
			size = namedColumn
		}
		a.of[f.Body.Params[1+i].Node()] = dependence{data: size}
	}
	for changed := true; changed; { // loops carry dependences from one iteration to the next
		changed = a.propagate(f.Body) && len(a.loops) > 0
	}
	a.findScaled(f.Body)
	return a
}

// span returns the dependence of the elements from, …, to-1 of the position.
func (a *dataflow) span(from, to int) (d dependence) {
	for _, s := range a.latent {
		if s.Offset < to && from < s.Offset+s.UnconstrainedSize {
			d = d.join(dependence{site: s})
		}
	}
	return d
}

// propagate updates the instructions of a region once, and reports whether any has changed.
func (a *dataflow) propagate(r *tensor.Region) (changed bool) {
	for _, n := range r.Nodes {
		for _, inner := range n.Regions {
			for _, p := range inner.Params {
				changed = a.update(p.Node()) || changed
			}
			changed = a.propagate(inner) || changed
		}
		changed = a.update(n) || changed
	}
	return changed
}

func (a *dataflow) update(n *tensor.Node) (changed bool) {
	was := a.of[n]
	d := was
	switch {
	case n.Op == tensor.OpSlice && n.In[0].Node() == a.position:
		d = a.span(n.Attr.Start[0], n.Attr.Limit[0])
	case n.Op == tensor.OpConst && tensor.NumElements(n.Shape) > 1:
		d.data = tensor.NumElements(n.Shape)
	case n.Op == tensor.OpMul && slices.ContainsFunc(n.In, isZeroConstant): // NumPyro's LocScaleReparam has z - 0 * loc
	default:
		for _, v := range a.sources(n) {
			e := a.of[v.Node()]
			residual := (n.Op == tensor.OpAdd || n.Op == tensor.OpSub) && !e.varies() && e.data > 0
			link := n.Op >= tensor.OpExp && n.Op <= tensor.OpSoftplus && e.data > 0
			d = d.join(e).join(dependence{response: residual || link})
		}
		d.response = d.response && d.varies()
	}
	a.of[n] = d
	return d != was
}

func isZeroConstant(v tensor.Value) bool {
	n := v.Node()
	for n.Op == tensor.OpBroadcast || n.Op == tensor.OpConvert {
		n = n.In[0].Node()
	}
	return n.Op == tensor.OpConst && !slices.ContainsFunc(n.Attr.Array.Bits, func(bits uint64) bool { return bits != 0 })
}

// findScaled finds the vectors that are multiplied by other parameters. Of two that multiply each other the smaller one
// is the scale.
func (a *dataflow) findScaled(r *tensor.Region) {
	size := func(s *SiteInfo) int { return tensor.NumElements(s.Shape) }
	for _, n := range r.Nodes {
		for _, inner := range n.Regions {
			a.findScaled(inner)
		}
		var operands []int
		switch n.Op {
		case tensor.OpMul, tensor.OpDot:
			operands = []int{0, 1}
		case tensor.OpDiv:
			operands = []int{0}
		case tensor.OpTriangularSolve:
			operands = []int{1}
		}
		for _, i := range operands {
			x, by := a.of[n.In[i].Node()], a.of[n.In[1-i].Node()]
			if !x.varies() || x.several || x.response || !mayBeEffects(x.site) {
				continue
			}
			if by.several || by.varies() && by.site != x.site && size(by.site) <= size(x.site) {
				a.scaled[x.site] = true
			}
		}
	}
}

// fewestLocalScales is the size from which on a bounded vector is taken for local scales, like those of the horseshoe.
// Shorter ones are typically the rates of a differential equation or the scales of a mixture.
const fewestLocalScales = 10

// mayBeEffects reports whether a site has the form of non-centred effects. Simplexes and correlation matrices, which
// have more elements than degrees of freedom, have not.
func mayBeEffects(s *SiteInfo) bool {
	size := tensor.NumElements(s.Shape)
	return size == s.UnconstrainedSize && (size >= fewestLocalScales || size > 1 && s.IsReal())
}

// factorSites returns the flat sites whose priors a factor adds up, in the order of the model. It returns nil if a
// summand depends on two sites, on one with a density of its own, or on data.
func (a *dataflow) factorSites(factor *tensor.Node, flat map[*SiteInfo]bool) []*SiteInfo {
	found, seen := map[*SiteInfo]bool{}, map[*tensor.Node]bool{}
	for todo := []*tensor.Node{factor}; len(todo) > 0; todo = todo[1:] {
		n := todo[0]
		switch d := a.of[n]; {
		case seen[n] || !d.varies():
		case !d.several && flat[d.site] && d.data <= tensor.NumElements(d.site.Shape):
			found[d.site] = true
		case d.several && slices.Contains(sumOps, n.Op):
			for _, v := range n.In {
				todo = append(todo, v.Node())
			}
		default:
			return nil
		}
		seen[n] = true
	}
	return slices.DeleteFunc(slices.Clone(a.latent), func(s *SiteInfo) bool { return !found[s] })
}

// sumOps are the operations that a sum of log densities is made with.
var sumOps = []tensor.Op{
	tensor.OpAdd, tensor.OpSub, tensor.OpNeg, tensor.OpReduceSum, tensor.OpReshape, tensor.OpBroadcast, tensor.OpConvert,
}
