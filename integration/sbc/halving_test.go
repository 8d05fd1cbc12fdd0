package sbc

import (
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// neck is a hierarchy in the coordinates that make it a funnel: where log_tau is small the theta lie close together.
func neck(c *model.Context, d numbers) {
	tau := c.Sample("log_tau", dist.Normal(0, 1.5)).Exp()
	group := c.Plate("group", d.Y.Dim(0))
	theta := group.Sample("theta", dist.Normal(0, tau))
	group.Observe("y", dist.Normal(theta, 1), d.Y)
}

// oneWay is Halving that never asks whether the way back would be made of longer steps.
type oneWay struct{ kernels.Halving }

func (o oneWay) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.HalvingState) (kernels.HalvingState, tensor.Value) {
	s.Trial.Lowest = tensor.Select(s.Trial.Back, -1e300, s.Trial.Lowest)
	return o.Halving.Tick(k, t, e, p, s)
}

// TestHalvingCalibration: with steps of one size, which do well in the wide part of a funnel, ranks are not uniform. They are where steps are halved.
func TestHalvingCalibration(t *testing.T) {
	skipIfShort(t)
	even := Case{Model: bind(t, "neck", neck, model.Data{"y": make([]float64, 5)}), Quantities: quantities("log_tau"), Chain: config(chain.NUTS)}
	even.Chain.StepSize = 1
	halving := even
	halving.Chain.HalveSteps = settings.Yes
	t.Run("steps of one size", func(t *testing.T) { requireCaught(t, even) })
	t.Run("halving", func(t *testing.T) {
		if p := run(t, halving); p < uniformLevel {
			t.Errorf("ranks are not uniform: p = %.3g", p)
		}
	})
}

// TestOneWay: a kernel that halves many steps is right, and one that forgets the way back is caught.
func TestOneWay(t *testing.T) {
	skipIfShort(t)
	c := whitened(t, chain.NUTS, 1.9)
	c.Chain.HalveSteps = settings.Yes
	k := kernels.DefaultHalving()
	k.MaxEnergyChange, k.Record = 0.3, true
	requireBlame(t, plant(t, c, k), plant(t, c, oneWay{k}))
}

// oneWaySplit is SplitHalving whose reverse trials always fail.
type oneWaySplit struct{ kernels.SplitHalving }

func (o oneWaySplit) Tick(k rng.Key, t kernels.Target, e model.Env, p kernels.Params, s kernels.SplitHalvingState) (kernels.SplitHalvingState, tensor.Value) {
	s.Lowest = tensor.Select(s.Back, -1e300, s.Lowest)
	return o.SplitHalving.Tick(k, t, e, p, s)
}

// TestOneWaySplit is TestOneWay for the split kernel. Its metric is too wide, or the steps would be exact.
func TestOneWaySplit(t *testing.T) {
	skipIfShort(t)
	c := whitened(t, chain.Split, kernels.SplitDuration)
	c.Chain.InverseMass[0] *= 2
	c.Chain.HalveSteps = settings.Yes
	k := kernels.DefaultSplitHalving()
	k.MaxEnergyChange = 0.3
	requireBlame(t, plant(t, c, k), plant(t, c, oneWaySplit{k}))
}
