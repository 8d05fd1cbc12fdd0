package model

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A discrete site that isn't summed out has a part of the position, as any latent site has: its values, as floats. Kernels keep them whole.

// rounding maps such floats to the values of a site. Its "Jacobian" has the density be zero outside of the support.
type rounding struct {
	dist.Bijector // the identity
	support       dist.Constraint
}

// largestWhole is the largest value that f32 tells from its neighbours, and mostWhole the same of i32, which the values have.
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

// draws reports whether a discrete site is to have a part of the position: where the model says so, or its values can't be listed. Those whose
// values are vectors can't change an element at a time.
func (l *layout) draws(s *Site) bool {
	_, listed := dist.SupportSize(s.Dist)
	return len(s.Dist.Event()) == 0 && (l.drawn[s.Name] || !listed)
}

// sums reports whether a site is a discrete one that is summed out, once the model is laid out.
func (l *layout) sums(s *Site) bool {
	_, has := l.slots[s.Name]
	return s.isDiscrete() && !has
}

// list says in the slot of a discrete site which values it has, where they can be listed.
func (l *slot) list(s *Site) {
	l.drawn = true
	if n, ok := dist.SupportSize(s.Dist); ok && n > 0 {
		l.lowest, l.values = int(s.listed().Float64s()[0]), n
	}
}

// wholeStart returns the start of a discrete site: a draw from its prior. Counts that are observed bound it from below more often than not, so
// each further attempt adds more, up to 2^24, where the support has that.
func (h starting) wholeStart(s *Site) tensor.Value {
	x := h.draw(s)
	if !x.IsValid() {
		x = tensor.In(h.anchor, tensor.Zeros(tensor.I32, s.shape()...))
	}
	x = x.Convert(tensor.I32)
	more := x.Add(tensor.In(h.anchor, int32(1)).Shl(h.key.Draw.Convert(tensor.I32).Shr(2)).Sub(1))
	return tensor.Select(s.Dist.Support().Check(more), more, x).Float()
}

// drawing returns the model with discrete sites that chains draw, though their values can be listed.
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

// drawnOf returns the names of the sites that have a part of the position.
func drawnOf(sites []SiteInfo) (names []string) {
	for _, s := range sites {
		if s.IsLatent() {
			names = append(names, s.Name)
		}
	}
	return names
}

// compileDrawing compiles a model whose discrete sites can't be summed out, for a reason, so that chains draw them. That is the error where this
// doesn't help.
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
	b.Notes = append(b.Notes, fmt.Sprintf("chains draw %s by Gibbs steps, an element at a time. To sum out would mix better, but: %s", strings.Join(names, ", "), why))
	return b, nil
}
