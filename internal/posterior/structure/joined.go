package structure

import (
	"math/big"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// joinedSites returns the ranges of unconstrained sites of equal size that are declared in a row and copied into one array, as intercepts and
// slopes are for a multivariate normal prior. Sites with a scale of their own stay apart.
func (f *cutFinder) joinedSites() []siteRange {
	copies := map[*tensor.Node]bool{} // whose elements are those of the position, or constants
	var joined []siteRange
	for _, n := range f.density.Body.Nodes {
		computed := func(in *tensor.Node) bool { return !copies[in] && f.reads[in] != nil && f.reads[in].Sign() != 0 }
		if copies[n] = f.sourceOf(n) >= 0 || movesElements(n.Op) && !slices.ContainsFunc(f.inputs[n], computed); !copies[n] || !f.active[n] {
			continue
		}
		r, members := siteRange{}, []int{}
		for s, site := range f.sites { // those of equal size are in the order of the position
			if f.reads[n].Bit(s) == 0 {
				continue
			}
			if len(members) == 0 {
				r.offset = site.Offset
			}
			if site.Size > 1 && f.constrained.Bit(s) == 0 && site.Offset == r.offset+r.size && r.size == len(members)*site.Size {
				r.size, members = r.size+site.Size, append(members, s)
			}
		}
		if len(members) > 1 && r.size == tensor.NumElements(n.Shape) && !slices.Contains(joined, r) && !slices.ContainsFunc(members, f.isScaled) {
			joined = append(joined, r)
		}
	}
	return joined
}

// isScaled reports whether θ scales a site, and leaves f as it is.
func (f cutFinder) isScaled(s int) bool {
	f.demoted = new(big.Int)
	_, scaled := f.effectsOf(s)
	return scaled
}

// siteRange is a range of the position.
type siteRange struct{ offset, size int }

// mergeSites returns the sites with one for each range.
func mergeSites(sites []bundle.SiteInfo, ranges []siteRange) (merged []bundle.SiteInfo) {
	for _, s := range sites {
		if last := len(merged) - 1; slices.ContainsFunc(ranges, func(r siteRange) bool { return r.offset < s.Offset && s.Offset < r.offset+r.size }) {
			merged[last].UnconstrainedSize += s.UnconstrainedSize
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// movesElements reports whether each element of an operation's result is one of its operands'.
func movesElements(op tensor.Op) bool {
	switch op {
	case tensor.OpReshape, tensor.OpTranspose, tensor.OpBroadcast, tensor.OpSlice, tensor.OpConcat, tensor.OpPad, tensor.OpReverse,
		tensor.OpTake, tensor.OpScatter, tensor.OpDynamicUpdate:
		return true
	}
	return false
}
