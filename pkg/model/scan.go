package model

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/internal/compiler/loops"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Scan is a sequential loop in a model, as for time series. It calls step for t = 0, 1, …, steps-1 (i32[]; steps ≥ 1),
// passing the state that the previous step returned: a Value, a struct of Values or an array of them. It returns the
// last state, and all states stacked along a new first axis.
//
//	model.Scan(c, "day", d.Y.Dim(0), tensor.Lift(0.0), func(c *model.Context, x, t tensor.Value) tensor.Value {
//		x = c.Sample("x", dist.Normal(x, sigma))
//		c.Observe("y", dist.Normal(x, 1), d.Y)
//		return x
//	})
//
// Sites declared on the step's Context have a value for each step, along a leading axis called name. Arguments of
// Observe, Mask, Scale and handlers for such a site have that axis too, and each step receives its slice. Index other
// arrays explicitly, as in d.Price.At(t). The step function is traced once or twice, regardless of the number of steps.
// A scalar initial state is broadcast to the shape that the first step returns.
func Scan[C any](c *Context, name string, steps int, state C, step func(c *Context, state C, t tensor.Value) C, opts ...PlateOption) (last, all C) {
	paths := tensor.Paths(state)
	end, path := c.scan(name, steps, tensor.Flatten(state), func(c *Context, v []tensor.Value, t tensor.Value) []tensor.Value {
		next := step(c, tensor.Unflatten(state, v), t)
		if got := tensor.Paths(next); !slices.Equal(got, paths) {
			tensor.Fail("scan", "%q: a step returns %d Values %v, but the previous state has %d %v", name, len(got), got, len(paths), paths)
		}
		return tensor.Flatten(next)
	}, opts)
	return tensor.Unflatten(state, end), tensor.Unflatten(state, path)
}

// stepping is a step function over a flattened state.
type stepping func(c *Context, state []tensor.Value, t tensor.Value) []tensor.Value

func (c *Context) scan(name string, steps int, state []tensor.Value, step stepping, opts []PlateOption) (last, all []tensor.Value) {
	in := &inner{outer: c.inner, time: c.time(name, steps, opts)}
	anchor := c.traced(state)
	state = c.fitted(in, state, step)
	nc := len(state)
	body := tensor.RegionOf(anchor, carried(state), func(p []tensor.Value) []tensor.Value {
		in.step = p[nc]
		next := in.checked(state, step(c.inside(in), p[:nc:nc], in.step))
		in.time.feeds = in.feeds(next)
		return slices.Concat(next, next, in.made())
	})
	last, made := loops.Run(body, state, steps)
	in.end(made[nc:])
	return last, made[:nc:nc]
}

// feeds reports whether the state depends on the step's observations. Sites from Impute are assumed to feed it.
func (in *inner) feeds(state []tensor.Value) bool {
	return slices.ContainsFunc(in.sites, func(s *Site) bool {
		if s.Kind != Observed || s.conditioned || s.known.IsValid() || !s.Value.IsValid() {
			return s.known.IsValid()
		}
		found := map[*tensor.Node]bool{}
		return slices.ContainsFunc(state, func(v tensor.Value) bool { return algebra.DependsOn(v, s.Value, found) })
	})
}

// time declares the step axis of a Scan, which is named and labelled in the output like a plate.
func (c *Context) time(name string, steps int, opts []PlateOption) *Plate {
	p := &Plate{Name: name, Size: steps, Rows: steps, Dim: -1, steps: true}
	for _, o := range opts {
		o(p)
	}
	s := &Site{Name: name, Kind: PlateSite, plate: p}
	s.File, s.Line = tensor.CallerOutside()
	switch {
	case p.Size < 1:
		s.fail("%d steps, want at least 1: use the Dim of a column", p.Size)
	case p.Rows != p.Size || p.Dim != -1:
		s.fail("the steps of a Scan can't be subsampled or moved to another axis")
	case p.Coords != nil && len(p.Coords) != p.Size:
		s.fail("%d coords for %d steps, want one for each", len(p.Coords), p.Size)
	}
	for _, q := range c.plates {
		if q.Name == name {
			s.fail("is inside a plate of the same name: rename one of them")
		}
	}
	for in := c.inner; in != nil; in = in.outer {
		if in.time != nil && in.time.Name == name {
			s.fail("is inside a Scan of the same name: rename one of them")
		}
	}
	c.visit(s, nil)
	return p
}

// traced returns a Value of the trace.
func (c *Context) traced(state []tensor.Value) tensor.Value {
	for _, v := range append([]tensor.Value{c.anchor}, state...) {
		if v.IsValid() && tensor.FloatType(v) != tensor.Invalid {
			return v
		}
	}
	tensor.Fail("scan", "no value is traced: make the state depend on an input")
	return tensor.Value{}
}

// inside returns c in a step or a branch.
func (c *Context) inside(in *inner) *Context {
	out := *c
	out.inner = in
	return &out
}

// carried returns the parameters of a step: the state and the step index.
func carried(state []tensor.Value) []tensor.Param {
	out := make([]tensor.Param, len(state), len(state)+1)
	for i, v := range state {
		out[i] = tensor.Param{DType: v.DType(), Shape: v.Shape()}
	}
	return append(out, tensor.Param{DType: tensor.I32})
}

// checked converts a step's result to the types and shapes of the state, or fails if they are incompatible.
func (in *inner) checked(state, next []tensor.Value) []tensor.Value {
	out := slices.Clone(next)
	for i, v := range next {
		want := state[i]
		if tensor.FloatType(v) == tensor.Invalid {
			v = tensor.In(in.step, v.Convert(want.DType()))
		} else if want.DType().IsFloat() {
			v = tensor.Real("scan", v)
		}
		if v.DType() != want.DType() {
			tensor.Fail("scan", "%q: a step returns %s for the state %s: want the same type", in.time.Name, v, want)
		}
		shape, ok := tensor.BroadcastShapes(v.Shape(), want.Shape())
		if !ok || !slices.Equal(shape, want.Shape()) {
			tensor.Fail("scan", "%q: a step returns %s for the state %s: give the initial state that shape", in.time.Name, v, want)
		}
		out[i] = v.BroadcastTo(shape...)
	}
	return out
}

// fitted promotes the initial state to the types and shapes that the steps produce. For example, 0 may stand for one
// value per plate element.
func (c *Context) fitted(in *inner, state []tensor.Value, step stepping) []tensor.Value {
	anchor := c.traced(state)
	state = slices.Clone(state)
	for i, v := range state {
		state[i] = tensor.In(anchor, v)
	}
	for range state { // promoting one value may promote another
		if !slices.ContainsFunc(state, func(v tensor.Value) bool { return v.Size() == 1 }) || !c.grow(in, state, step) {
			break
		}
	}
	return state
}

// grow traces one step, promotes the state to any wider types and shapes of the result, and reports whether it changed.
func (c *Context) grow(in *inner, state []tensor.Value, step stepping) (grew bool) {
	nc, trial := len(state), *in
	var next []tensor.Value
	var around *frame
	if c.predicts() {
		around = &frame{m: predicted{}}
	}
	tensor.RegionOf(state[0], carried(state), func(p []tensor.Value) []tensor.Value {
		trial.step = p[nc]
		alone := &Context{frames: &frame{trying{p[nc]}, around}, plates: c.plates, inner: &trial, anchor: c.anchor}
		next = step(alone, p[:nc:nc], p[nc])
		return nil
	})
	for i, v := range next {
		w := state[i]
		if _, number := tensor.Static(w); number && v.DType().IsFloat() && !w.DType().IsFloat() {
			w, grew = w.Convert(v.DType()), true
		}
		if shape, ok := tensor.BroadcastShapes(v.Shape(), w.Shape()); ok && !slices.Equal(shape, w.Shape()) {
			w, grew = w.BroadcastTo(shape...), true
		}
		state[i] = w
	}
	return grew
}

// trying gives sites dummy values, for inferring the shapes of a step.
type trying struct{ step tensor.Value }

func (h trying) Process(s *Site) {
	if !s.Kind.Random() || s.Value.IsValid() {
		return
	}
	v := h.step
	switch {
	case s.dtype != tensor.Invalid && s.dtype.Size() > 0:
		v = v.Convert(s.dtype)
	case dist.ValueType(s.Dist, tensor.F64).IsFloat():
		v = v.Float()
	}
	s.Value = v.BroadcastTo(s.shape()...)
}

func (trying) Postprocess(*Site) {}
