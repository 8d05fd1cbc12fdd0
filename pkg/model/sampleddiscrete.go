package model

// This file handles discrete latent sites that are sampled instead of marginalised.

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A discrete site that is sampled instead of marginalised has a slot in the position, which holds its values as floats.
// Kernels keep them integral.

// rounding maps those floats to the site's values. Its "Jacobian" makes the density zero outside the support.
type rounding struct {
	dist.Bijector // the identity
	support       dist.Constraint
}

// largestWhole is the largest integer that f32 distinguishes from its neighbours. mostWhole is the limit for i32, the
// type of the values.
const largestWhole, mostWhole = 1<<24 - 1, math.MaxInt32 - 1

func bound(u tensor.Value) float64 {
	if u.DType() == tensor.F32 {
		return largestWhole
	}
	return mostWhole
}

func (rounding) Forward(u tensor.Value) tensor.Value {
	return u.StopGradient().Round().Clamp(-bound(u), bound(u)).Convert(tensor.I32)
}

func (rounding) Inverse(x tensor.Value) tensor.Value { return x.Float() }

func (w rounding) LogAbsDetJacobian(u, x tensor.Value) tensor.Value {
	return tensor.Select(w.support.Check(x).And(u.StopGradient().Abs().Le(bound(u))), tensor.ZerosLike(u), math.Inf(-1))
}

// draws reports whether a discrete site is sampled: on request, or because its support cannot be enumerated.
// Vector-valued sites never are, since they cannot be updated one element at a time.
func (l *layout) draws(s *Site) bool {
	_, listed := dist.SupportSize(s.Dist)
	return len(s.Dist.Event()) == 0 && (l.drawn[s.Name] || !listed)
}

// sums reports whether a site is marginalised. The layout must be complete.
func (l *layout) sums(s *Site) bool {
	_, has := l.slots[s.Name]
	return s.isDiscrete() && !has
}

// list marks a slot as discrete and records the site's support if it is finite.
func (l *slot) list(s *Site) {
	l.drawn = true
	if n, ok := dist.SupportSize(s.Dist); ok && n > 0 {
		l.lowest, l.values = int(s.listed().Float64s()[0]), n
	}
}

// wholeStart initialises a discrete site with a prior draw. Observed counts usually bound it from below, so later
// attempts add a growing offset, up to 2^24, where the support allows.
func (h starting) wholeStart(s *Site) tensor.Value {
	x := h.draw(s)
	if !x.IsValid() {
		x = tensor.In(h.anchor, tensor.Zeros(tensor.I32, s.shape()...))
	}
	x = x.Convert(tensor.I32)
	more := x.Add(tensor.In(h.anchor, int32(1)).Shl(h.key.Draw.Convert(tensor.I32).Shr(2)).Sub(1))
	return tensor.Select(s.Dist.Support().Check(more), more, x).Float()
}

// drawing returns the model with the named discrete sites sampled, even if they can be enumerated.
func (m *Model) drawing(names []string) *Model {
	if len(names) == 0 {
		return m
	}
	out := *m
	out.drawn = map[string]bool{}
	for _, name := range names {
		out.drawn[name] = true
	}
	if m.before != nil {
		out.before = m.before.drawing(names)
	}
	return &out
}

// drawnOf returns the names of the sites that are part of the position.
func drawnOf(sites []SiteInfo) (names []string) {
	for _, s := range sites {
		if s.IsLatent() {
			names = append(names, s.Name)
		}
	}
	return names
}

// compileDrawing recompiles a model whose discrete sites could not be marginalised, so that they are sampled. It
// returns the original error, reason, if that doesn't help.
func (k *compiler) compileDrawing(reason error) (*Bundle, error) {
	names := k.layout.discrete.names
	if len(names) == 0 {
		return nil, reason
	}
	again := &compiler{m: k.m.drawing(slices.Concat(k.opts.Drawn, names)), opts: k.opts}
	if again.lay(false) != nil || len(again.layout.discrete.names) == len(names) {
		return nil, reason
	}
	density, err := again.logDensity()
	if err != nil {
		return nil, reason
	}
	b, err := again.bundle(density)
	if err != nil {
		return nil, err
	}
	why := reason
	if named, ok := reason.(*namedError); ok {
		why = named.err
	}
	b.Notes = append(b.Notes, fmt.Sprintf("sampling %s by single-site Gibbs steps. Marginalising would mix better, but: %s", strings.Join(names, ", "), why))
	return b, nil
}
