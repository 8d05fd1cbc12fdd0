package chain

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/format/fields"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SVI is the kernel of variational inference. Kernels omits it, because its draws are approximate.
const SVI Kernel = settings.FitKernel

func init() {
	register(implementation{
		name: SVI, warmup: fitWarmup().warmup, trace: traceFit,
		statistics: func(settings.Kernels) []tensor.Param { return svi.Statistics() },
		check:      func(s settings.Kernels) error { return svi.Config(s.Fit).Validate() },
	})
}

func traceFit(t *tracer) (*traced, error) {
	m := &t.bundle.Manifest
	c, err := svi.Config(t.cfg.Fit).Complete(m, len(t.subsampled()) > 0)
	mode := svi.Mode{Dim: m.Dimension, Steps: c.Steps}
	switch {
	case err != nil:
		return nil, err
	case c.Stochastic():
		a, err := c.Ascent(m).Reading(t.subsampled()).With(t.bundle.Guide)
		if err != nil {
			return nil, err
		}
		out, err := traceMethod(t, c, a, a.Alone())
		if e := new(tensor.Error); c.Anneals() && errors.As(err, &e) && e.Op == "grad" {
			err = message.Errorf("--guide %s needs the gradient of the model's gradient, which a loop of unknown length, such as an ODE solver, does not have: use iaf", c.Guide)
		}
		return out, err
	case c.Guide == svi.GuidePathfinder:
		return traceMethod(t, c, c.Pathfinder(m.Dimension), false)
	case c.Guide == svi.GuideCoupling:
		return traceMethod(t, c, c.Pilot(m), false)
	case c.Guide == svi.GuideLaplace:
		return traceMethod(t, c, svi.Laplace{Mode: mode, Curvature: curvature(t), Points: c.Points(m)}, false)
	}
	return traceMethod(t, c, mode, false)
}

func traceMethod[S svi.MethodState](t *tracer, c svi.Config, m svi.Method[S], alone bool) (*traced, error) {
	k := svi.Fit[S]{
		Method: m, Rounds: t.cfg.Warmup, Steps: c.Steps, Candidates: c.Importance, Plates: t.subsampled(),
		Point: c.Guide == svi.GuideDelta, Atoms: c.Atoms(), Alone: alone, Asks: t.externalRows(),
	}
	if t.fetches() && len(k.Plates) == 0 {
		return nil, errors.New("the rows to fetch belong to no plate")
	}
	if t.fetches() {
		return traceWith(t, erase(svi.Fetching[S]{Fit: k}), fitWarmup())
	}
	if t.externalRows() {
		return traceExternal(t, erase(k), fitWarmup())
	}
	return traceWith(t, erase(k), fitWarmup())
}

// fetches reports whether a fit reads minibatches of rows that are outside its programs.
func (t *tracer) fetches() bool {
	return t.bundle.Surrogate != nil && t.bundle.Surrogate.Estimate != nil
}

// subsampled returns the plates that a fit reads in minibatches.
func (t *tracer) subsampled() []bundle.PlateInfo {
	if !t.fetches() {
		return Subsampled(t.bundle)
	}
	s := t.bundle.Surrogate
	return slices.DeleteFunc(slices.Clone(t.bundle.Manifest.Plates), func(p bundle.PlateInfo) bool {
		return p.Size != s.Rows || p.Rows != s.RowParams()[0].Shape[0]
	})
}

// Subsampled returns the plates for which a bundle's log density takes row indices.
func Subsampled(b *bundle.Bundle) (out []bundle.PlateInfo) {
	for _, plate := range b.Manifest.Plates {
		if slices.ContainsFunc(b.LogDensity.In, func(p tensor.Param) bool { return p.Name == bundle.IndexPrefix+plate.Name }) {
			out = append(out, plate)
		}
	}
	return out
}

// curvature returns the Hessian-vector product for svi.Laplace. It is nil if the density has external rows or functions
// without second derivatives.
func curvature(t *tracer) func(e bundle.Env, position, v tensor.Value) tensor.Value {
	f, err := grad.JVP(t.bundle.LogDensity, 0)
	if err != nil || t.externalRows() {
		return nil
	}
	return func(e bundle.Env, position, v tensor.Value) tensor.Value {
		args := []any{position}
		for _, c := range t.bundle.Manifest.Columns {
			args = append(args, e.Data[c.Name])
		}
		return f.Apply(append(args, v)...)[3]
	}
}

// fitWarmup is the warmup of a fit: a single window, in which the kernel does all the work.
func fitWarmup() warmupOf[struct{}] {
	check := func(c Config) error {
		if c.Warmup < 1 {
			return errors.New("a fit runs during warmup, so it needs at least one warmup iteration")
		}
		return nil
	}
	return warmupOf[struct{}]{warmup{check: check}, func(t *tracer, _ bundle.Target) (*tracedWarmup[struct{}], error) {
		return &tracedWarmup[struct{}]{
			Adapter: noAdapter{}, windows: []adapt.Window{{Last: t.cfg.Warmup - 1, Kind: adapt.WindowFast}},
		}, nil
	}}
}

// noAdapter is the adapter of a kernel without adapted parameters.
type noAdapter struct{}

func (noAdapter) Inputs() []tensor.Param                                     { return nil }
func (noAdapter) Init(kernels.Point, []tensor.Value) struct{}                { return struct{}{} }
func (noAdapter) Params(struct{}) kernels.Params                             { return kernels.Params{} }
func (noAdapter) Update(struct{}, tensor.Value, kernels.Transition) struct{} { return struct{}{} }

// progressIndex returns the index of a field of svi.ProgressReport among a chain's parameters, or -1 if the chain is
// not a fit.
func progressIndex(params []tensor.Param, field string) int {
	return slices.IndexFunc(params, func(p tensor.Param) bool { return strings.HasSuffix(p.Name, ".Shown."+field) })
}

// Fitted extracts the little-endian elements of svi.State.Fitted from a fit's checkpoint.
func Fitted(version uint32, state []byte) ([]byte, error) {
	d := fields.Reader(state)
	var window, length, parts int
	d.Int(&window)
	d.Next(binary.Size([4]int64{}))
	d.Int(&length)
	d.Next(length)
	d.Int(&parts)
	d.Int(&length)
	fitted := d.Next(length)
	switch {
	case version != CheckpointVersion && version != CompactVersion || d.Err != nil:
		return nil, fmt.Errorf("a checkpoint of version %d can't be read: this program reads %d and %d", version, CheckpointVersion, CompactVersion)
	case window == 0:
		return nil, errors.New("the fit has not ended")
	}
	return fitted, nil
}
