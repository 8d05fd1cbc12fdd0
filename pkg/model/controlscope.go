package model

// This file handles the sites that are declared inside a Scan step or a Cond branch.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// inner is a Scan step or a Cond branch. The Values of its sites cannot be used outside it. When it ends, the sites
// move to the enclosing scope, and those of a Scan gain a leading axis for the steps.
type inner struct {
	outer *inner
	time  *Plate       // the steps of a Scan; nil: a branch
	step  tensor.Value // i32[], the number of the step
	sites []*Site      // those that a trace records
	trace *Trace       // that trace; nil until a site is recorded
}

// scans returns the Scans that enclose the site, outermost first.
func (s *Site) scans() []*inner {
	var out []*inner
	for in := s.inner; in != nil; in = in.outer {
		if in.time != nil {
			out = append(out, in)
		}
	}
	slices.Reverse(out)
	return out
}

// branched reports whether the site is in a Cond, and so is declared in both branches.
func (s *Site) branched() bool {
	for in := s.inner; in != nil; in = in.outer {
		if in.time == nil {
			return true
		}
	}
	return false
}

// feeds reports whether the site is in a Scan whose state depends on observations.
func (s *Site) feeds() bool {
	return slices.ContainsFunc(s.Plates, func(p Plate) bool { return p.feeds })
}

// steps returns the numbers of steps of the Scans that the site is in.
func (s *Site) steps() []int {
	var out []int
	for _, in := range s.scans() {
		out = append(out, in.time.Size)
	}
	return out
}

// part returns the current step's slice of v, a value supplied for the whole site. rank is the maximum rank for one
// step.
func (s *Site) part(what string, v tensor.Value, rank int) tensor.Value {
	if s.gaps != nil && v.Rank() > 0 {
		return v.At(s.gaps.number)
	}
	scans := s.scans()
	more := v.Rank() - rank
	if more <= 0 || len(scans) == 0 {
		return v
	}
	for i, in := range scans[max(0, len(scans)-more):] {
		if more > len(scans) || v.Dim(0) != in.time.Size {
			s.fail("%s %s: its axis %d should be the %d steps of %q, and the other axes belong to one step: use a Plate for several values per step",
				what, v, i, in.time.Size, in.time.Name)
		}
		v = v.At(in.step)
	}
	return v
}

// stream returns the site's random key, which differs at each Scan step.
func (s *Site) stream(k rng.Key) rng.Key {
	k = k.Site(s.Name)
	for _, in := range s.scans() {
		k = k.FoldAt(in.step)
	}
	return k
}

// values returns pointers to the site's Values that are created in its step or branch.
func (s *Site) values() []*tensor.Value {
	var out []*tensor.Value
	for _, v := range []*tensor.Value{&s.Value, &s.scales, &s.mask, &s.jacobian, &s.logProb, &s.drawn, &s.start, &s.inside, &s.shown, &s.startInside, &s.startFinite, &s.startGiven} {
		if v.IsValid() {
			out = append(out, v)
		}
	}
	return out
}

// align pads per-step values to the rank of the batch shape, so that they still broadcast once the step axis is added.
func (s *Site) align() {
	for _, v := range []*tensor.Value{&s.scales, &s.mask, &s.logProb, &s.inside} {
		if v.IsValid() && v.Rank() < len(s.Batch) {
			shape := v.Shape()
			*v = v.Reshape(slices.Concat(slices.Repeat([]int{1}, len(s.Batch)-len(shape)), shape)...)
		}
	}
}

// made returns the Values of the sites that are declared in the step.
func (in *inner) made() []tensor.Value {
	var out []tensor.Value
	for _, s := range in.sites {
		s.align()
		for _, v := range s.values() {
			out = append(out, *v)
		}
	}
	return out
}

// end moves the sites of a Scan to the enclosing scope, replacing the Values that made returned with the stacked ones.
func (in *inner) end(all []tensor.Value) {
	for _, s := range in.sites {
		if s.gaps != nil {
			all = in.endGaps(s, all)
			continue
		}
		time := *in.time
		time.Dim = -1 - len(s.Batch)
		if !s.Kind.Random() && s.Kind != FactorSite {
			time.Dim = -1 - s.batchRank(s.Value.Shape())
		}
		for _, v := range s.values() {
			*v, all = all[0], all[1:]
		}
		s.Plates = append([]Plate{time}, s.Plates...)
		if s.Batch != nil || s.Kind.Random() || s.Kind == FactorSite {
			s.Batch = append([]int{time.Size}, s.Batch...)
		}
	}
	in.leave()
}

// endGaps is like end for the missing elements of a column. It returns the unused rest of all.
func (in *inner) endGaps(s *Site, all []tensor.Value) []tensor.Value {
	s.Batch = append([]int{in.time.Size}, s.Batch...)
	for _, v := range s.values() {
		*v, all = all[0], all[1:]
	}
	s.inner = in.outer
	if s.steps() == nil {
		for _, v := range s.values() {
			*v = s.gaps.pick(*v)
		}
		s.Batch, s.gaps = []int{s.gaps.count}, nil
	}
	return all
}

// leave moves the sites to the enclosing scope unchanged.
func (in *inner) leave() {
	for _, s := range in.sites {
		s.inner = in.outer
		in.trace.add(s)
	}
}
