package structure

import (
	"cmp"
	"errors"
	"math/big"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Cut divides a log density at its effects: the last arrays that are affine in a site x, with coefficients
// that depend on the other parameters θ, before they reach the rows. A non-centred site has the effects z and μ + S·z, a
// centred one x and S⁻¹(x − μ). Either way the rest of the density hardly depends on μ and S.
type Cut struct {
	Sites   []CutSite
	Effects []Effect
	// Correlations counts those of the correlation and covariance matrices that the effects depend on.
	Correlations int

	density *tensor.Func
	sources map[*tensor.Node]bool   // the slices of the position that belong to x
	nodes   map[*tensor.Node]Effect // the instructions that are effects
}

// CutSite is a range of the position that belongs to x.
type CutSite struct {
	Offset, Size int
	Scaled       bool // θ multiplies it
}

// Effect is an array of the cut: a range of its vector of effects, which is affine in one of its sites.
type Effect struct{ Site, From, To int }

// MaxDenseEffects bounds the order of a dense block that is factorised in each step.
const MaxDenseEffects = 160

// A vector of minSmooth real elements that is added to scaled effects belongs to the predictor, even if it has a scale of its own.
const minSmooth = 4

var errNoEffects = errors.New("no parameters are scaled by others")

// FindCut returns the cut of an unreduced bundle, or an error if no site has coefficients that depend on θ. A large
// Gaussian process is refused here, before anything evaluates it.
func FindCut(b *bundle.Bundle) (_ *Cut, err error) {
	defer catch(&err)
	density, err := b.PlainDensity()
	if err == nil {
		density, err = scaleBeforeRows(density)
	}
	if err != nil {
		return nil, err
	}
	f := newCutFinder(density, &b.Manifest)
	c, size, scaled := &Cut{density: density, sources: map[*tensor.Node]bool{}, nodes: map[*tensor.Node]Effect{}}, 0, false
	found, isScaled := make([][]*tensor.Node, len(f.sites)), make([]bool, len(f.sites))
	for s, site := range f.sites {
		isConstrained := f.constrained.Bit(s) == 1
		if f.demoted.Bit(s) == 1 || isConstrained && site.Size == 1 {
			continue
		}
		before := new(big.Int).Set(f.demoted)
		// A constrained site is in x only if it has a hierarchical prior on its unconstrained scale, as a lognormal one.
		if found[s], isScaled[s] = f.effectsOf(s); isConstrained && !isScaled[s] {
			found[s], f.demoted = nil, before
		}
	}
	for s, effects := range found {
		if f.demoted.Bit(s) == 1 {
			c.Correlations += correlationsAt(&b.Manifest, f.sites[s].Offset)
		}
		if f.demoted.Bit(s) == 1 || len(effects) == 0 {
			continue
		}
		for _, n := range effects {
			e := Effect{len(c.Sites), size, size + tensor.NumElements(n.Shape)}
			c.Effects, c.nodes[n], size = append(c.Effects, e), e, e.To
		}
		f.sites[s].Scaled = isScaled[s]
		c.Sites, scaled = append(c.Sites, f.sites[s]), scaled || isScaled[s] && f.sites[s].Size > 1
	}
	if !scaled {
		return nil, errNoEffects
	}
	for _, n := range density.Body.Nodes {
		if s := f.sourceOf(n); s >= 0 && slices.Contains(c.Sites, f.sites[s]) {
			c.sources[n] = true
		}
	}
	return c, nil
}

// cutFinder follows sites through the outermost region of a density.
type cutFinder struct {
	density *tensor.Func
	active  map[*tensor.Node]bool
	sites   []CutSite // the largest first
	// reads has a bit for each of sites that an instruction depends on, and the next bit for any other parameter.
	reads       map[*tensor.Node]*big.Int
	inputs      map[*tensor.Node][]*tensor.Node // operands, and the values that regions capture
	constrained *big.Int                        // the sites with a transform, and the other parameters
	demoted     *big.Int                        // sites in the coefficients of another, which therefore belong to θ
}

func newCutFinder(density *tensor.Func, m *bundle.Manifest) *cutFinder {
	latent := slices.DeleteFunc(slices.Clone(m.Sites), func(s bundle.SiteInfo) bool { return !s.IsLatent() || s.SummedOut || s.UnconstrainedSize == 0 })
	slices.SortFunc(latent, func(a, b bundle.SiteInfo) int { return cmp.Compare(a.Offset, b.Offset) })
	f := followSites(density, latent)
	if joined := f.joinedSites(); joined != nil {
		return followSites(density, mergeSites(latent, joined))
	}
	return f
}

func followSites(density *tensor.Func, latent []bundle.SiteInfo) *cutFinder {
	f := &cutFinder{density, activeNodes(density), nil, map[*tensor.Node]*big.Int{}, map[*tensor.Node][]*tensor.Node{}, new(big.Int), new(big.Int)}
	latent = slices.SortedStableFunc(slices.Values(latent), func(a, b bundle.SiteInfo) int { return cmp.Compare(b.UnconstrainedSize, a.UnconstrainedSize) })
	for i, s := range latent {
		if f.sites = append(f.sites, CutSite{Offset: s.Offset, Size: s.UnconstrainedSize}); s.Constraint != "" && !s.IsReal() {
			f.constrained.SetBit(f.constrained, i, 1)
		}
	}
	f.constrained.SetBit(f.constrained, len(f.sites), 1)
	for _, n := range density.Body.Nodes {
		f.inputs[n], f.reads[n] = inputsOf(n, nil), new(big.Int)
		if s := f.sourceOf(n); s >= 0 {
			f.reads[n].SetBit(f.reads[n], s, 1)
			continue
		}
		for _, in := range f.inputs[n] {
			if in == f.position() && n.Op == tensor.OpSlice && !f.overlapsSites(n) {
				f.reads[n].SetBit(f.reads[n], len(f.sites), 1)
			} else if in == f.position() {
				f.reads[n].Sub(new(big.Int).Lsh(big.NewInt(1), uint(len(f.sites)+1)), big.NewInt(1))
			} else if reads := f.reads[in]; reads != nil {
				f.reads[n].Or(f.reads[n], reads)
			}
		}
	}
	return f
}

func (f *cutFinder) position() *tensor.Node { return f.density.Body.Params[0].Node() }

// inputsOf appends the operands of an instruction, and of those in its regions.
func inputsOf(n *tensor.Node, inputs []*tensor.Node) []*tensor.Node {
	for _, v := range n.In {
		inputs = append(inputs, v.Node())
	}
	for _, r := range n.Regions {
		for _, inner := range r.Nodes {
			inputs = inputsOf(inner, inputs)
		}
		for _, v := range r.Results {
			inputs = append(inputs, v.Node())
		}
	}
	return inputs
}

// sourceOf returns the site of which an instruction is a slice, or −1.
func (f *cutFinder) sourceOf(n *tensor.Node) int {
	if n.Op != tensor.OpSlice || n.In[0].Node() != f.position() {
		return -1
	}
	return slices.IndexFunc(f.sites, func(s CutSite) bool { return s.Offset <= n.Attr.Start[0] && n.Attr.Limit[0] <= s.Offset+s.Size })
}

func (f *cutFinder) overlapsSites(slice *tensor.Node) bool {
	return slices.ContainsFunc(f.sites, func(s CutSite) bool {
		return s.Offset < slice.Attr.Limit[0] && slice.Attr.Start[0] < s.Offset+s.Size
	})
}

// affine describes an instruction that is affine in a site.
type affine struct {
	cuttable bool // it is a slice of the position, or has an operand that depends on θ
	scaled   bool // it, or an operand, is a product with θ
	used     bool // its value reaches the result other than through a cuttable instruction
	summed   bool // it depends on the site only through sums, as a mean does
}

// effectsOf returns the effects of a site, and whether θ scales any of them.
func (f *cutFinder) effectsOf(s int) (effects []*tensor.Node, scaled bool) {
	chain, nodes := map[*tensor.Node]*affine{}, f.density.Body.Nodes
	for _, n := range nodes {
		if f.sourceOf(n) == s {
			chain[n] = &affine{cuttable: true}
		} else if f.active[n] && f.reads[n].Bit(s) == 1 {
			if a := f.continues(n, s, chain); a != nil {
				chain[n] = a
			}
		}
	}
	for _, n := range slices.Backward(nodes) {
		a := chain[n]
		if a != nil && a.cuttable && a.used {
			effects, scaled = append(effects, n), scaled || a.scaled
		}
		isActive := f.active[n] || n.Op.HasRegions() && slices.ContainsFunc(n.Results(), func(v tensor.Value) bool { return f.active[v.Node()] })
		if isActive && (a == nil || a.used && !a.cuttable) {
			for _, in := range f.inputs[n] {
				if operand := chain[in]; operand != nil {
					operand.used = true
				}
			}
		}
	}
	slices.Reverse(effects)
	return effects, scaled
}

// continues returns the description of an instruction that is affine in a site and no larger than it, or nil.
func (f *cutFinder) continues(n *tensor.Node, s int, chain map[*tensor.Node]*affine) *affine {
	if n.Op.HasRegions() || tensor.NumElements(n.Shape) > f.sites[s].Size+1 { // a site that sums to zero gains an element
		return nil
	}
	out, coefficients := &affine{summed: true}, new(big.Int)
	isSum := n.Op == tensor.OpReduceSum || n.Op == tensor.OpScatterAdd
	var operands []int
	for i, in := range n.In {
		if a := chain[in.Node()]; a != nil {
			operands, out.scaled = append(operands, i), out.scaled || a.scaled
			out.summed = out.summed && (a.summed || isSum)
		} else if reads := f.reads[in.Node()]; reads != nil && (n.Op != tensor.OpSelect || i > 0) { // a condition guards the support
			coefficients.Or(coefficients, reads)
		}
	}
	hasSmooth := false
	for other, site := range f.sites {
		hasSmooth = hasSmooth || coefficients.Bit(other) == 1 && f.constrained.Bit(other) == 0 && site.Size >= minSmooth
		isEffect := f.constrained.Bit(other) == 0 && (other < s && f.demoted.Bit(other) == 0 || site.Size > few)
		if coefficients.Bit(other) == 1 && (other == s || isEffect) {
			return nil
		}
	}
	out.cuttable = coefficients.Sign() != 0
	linear, multiplies := linearIn(n.Op, operands)
	// Once θ has scaled the effects, a gather, a product with data or a sum with coefficients leads to the rows.
	addsCoefficients := out.cuttable && !multiplies && (hasSmooth || new(big.Int).And(coefficients, f.constrained).Sign() == 0)
	if !linear || out.scaled && (n.Op == tensor.OpTake || n.Op == tensor.OpDot && !out.cuttable || addsCoefficients) {
		return nil
	}
	// A site may be centred or accumulated before θ scales it, which makes it one dense block. A sum alone is no effect.
	if (isSum || n.Op == tensor.OpCumsum) && (out.scaled || f.sites[s].Size > MaxDenseEffects) || out.summed && out.cuttable {
		return nil
	}
	if (n.Op == tensor.OpDot || n.Op == tensor.OpTriangularSolve) && out.cuttable && n.In[1-operands[0]].Size() > MaxDenseEffects*MaxDenseEffects {
		panic(refusal("a large matrix that depends on parameters multiplies the effects"))
	}
	out.scaled = out.scaled || multiplies && out.cuttable
	f.demoted.Or(f.demoted, coefficients)
	return out
}

// linearIn reports whether an operation is affine in some operands together, and whether the others multiply them.
func linearIn(op tensor.Op, operands []int) (linear, multiplies bool) {
	switch op {
	case tensor.OpNeg, tensor.OpAdd, tensor.OpSub, tensor.OpSelect, tensor.OpReduceSum, tensor.OpScatterAdd, tensor.OpCumsum:
		return len(operands) > 0, false
	case tensor.OpMul, tensor.OpDot:
		return len(operands) == 1, true
	case tensor.OpDiv:
		return slices.Equal(operands, []int{0}), true
	case tensor.OpTriangularSolve:
		return slices.Equal(operands, []int{1}), true
	}
	return movesElements(op) && len(operands) > 0, false
}

// Inner returns (position f[D], source f[D], columns…) → the effects f[E]. It takes θ from position, and x from source.
func (c *Cut) Inner() (*tensor.Func, error) {
	source := c.density.In[0]
	source.Name = "source"
	f, err := tensor.Trace("effects", c.density.Float, slices.Insert(slices.Clone(c.density.In), 1, source), func(args []tensor.Value) []tensor.Value {
		env := tensor.Env{}
		tensor.CopyRegion(c.density.Body, env, slices.Delete(slices.Clone(args), 1, 2), func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			if c.sources[n] {
				return []tensor.Value{tensor.Emit(n.Op, n.Attr, args[1])}, true
			}
			return nil, false
		})
		values, parts := make([]tensor.Value, len(c.Effects)), []any{}
		for n, e := range c.nodes {
			values[slices.Index(c.Effects, e)] = env[n.Results()[0]]
		}
		for _, v := range values {
			parts = append(parts, v.Reshape(v.Size()))
		}
		return []tensor.Value{tensor.Concat(0, parts...)}
	})
	if err != nil {
		return nil, err
	}
	return simplify.Run(f), nil
}

// Outer returns (effects f[E], position f[D], columns…) → (log density f[], its gradient in the effects f[E]).
func (c *Cut) Outer() (*tensor.Func, error) {
	effects := tensor.Param{Name: "effects", DType: c.density.In[0].DType, Shape: []int{c.Effects[len(c.Effects)-1].To}}
	f, err := tensor.Trace("outer", c.density.Float, slices.Insert(slices.Clone(c.density.In), 0, effects), func(args []tensor.Value) []tensor.Value {
		return c.density.ApplyWith(func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			if e, ok := c.nodes[n]; ok {
				return []tensor.Value{args[0].Slice(0, e.From, e.To).Reshape(n.Shape...)}, true
			}
			return nil, false
		}, args[1:]...)[:1]
	})
	if err != nil {
		return nil, err
	}
	return bundle.WithGradient(simplify.Run(f), false)
}
