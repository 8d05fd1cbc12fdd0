package kernels

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Adapter is the traced part of warmup adaptation. A is its state, a struct of Values.
type Adapter[P, A any] interface {
	// Inputs describes the arguments of Init other than the point, such as an initial step size.
	Inputs() []tensor.Param
	// Init returns the state at the start of warmup.
	Init(at Point, in []tensor.Value) A
	// Params returns the parameters for the next transition.
	Params(a A) P
	// Update returns the state after a warmup transition. phase, i32[], is Control.Phase.
	Update(a A, phase tensor.Value, t Transition) A
}

// Transition is what adaptation observes: the acceptance rate f[], the new point, and whether it diverged, bool[].
type Transition struct {
	AcceptanceRate tensor.Value
	Point
	Diverging tensor.Value
}

// Spec describes the programs of one chain under one kernel with parameters P, state S and adaptation state A.
// S may be the interface Located, so that one instance of Spec serves many kernels.
type Spec[P any, S Located, A any] struct {
	Name   string
	Kernel Kernel[P, S, Info]
	Target Target
	Adapt  Adapter[P, A]
	Float  tensor.DType
	Data   []tensor.Param                  // trailing inputs of every program
	Env    func([]tensor.Value) bundle.Env // builds the environment from those inputs
	// Early computes Env.Early from the phase, i32[]. If nil, Env.Early is not set.
	Early func(phase tensor.Value) tensor.Value
	// Abreast selects the batched form, for chains that run in lanes: draws are written outside branches.
	Abreast bool
	// Rolled sets rng.Key.Rolled.
	Rolled bool
	// Capacity is the number of rows of the buffers; Run returns when they are full.
	Capacity int
}

// Control holds the inputs that the host sets before each call of Programs.Run.
type Control struct {
	Ticks tensor.Value // i32[]: return after this many ticks
	Until tensor.Value // u32[]: stop before the draw with this index
	Every tensor.Value // i32[]: thinning interval; 0 keeps no draws
	Phase tensor.Value // i32[]: 0 while sampling; any other value is passed to Adapter.Update
	Seed  tensor.Value // u64[]
	Chain tensor.Value // u32[]: global index of the chain
}

// Chain is the complete state of a running chain. It can stay in the engine's memory between calls.
type Chain[S, A any] struct {
	State   S `tensor:"dynamic"`
	Adapt   A
	Running tensor.Value // bool[]: a transition is in progress
	Counts  Counts
	Buffers Buffers
}

// Counts are the chain's counters. The host resets Row after reading the buffers, and Skipped when sampling starts.
type Counts struct {
	Draw        tensor.Value // u32[]: index of the current or next draw, counting from the start of warmup
	Row         tensor.Value // i32[]: rows of the buffers in use
	Skipped     tensor.Value // i32[]: draws since the last one that was kept
	Leapfrogs   tensor.Value // i64[]: total over completed draws
	Divergences tensor.Value // i64[]: total over completed draws
}

// Buffers live only in the engine's memory and are not checkpointed: the kept draws, one per row, and resident rows of
// data.
type Buffers struct {
	Positions tensor.Value // f[capacity, D], unconstrained
	Draws     tensor.Value // u32[capacity], draw indices
	Stats     Info         // [capacity] each
	Held      ResidentRows
}

// Programs are the traced programs of a Spec. A struct among the inputs or results stands for its Values in field
// order, each named by its path, such as "State.Proposal.Position".
type Programs[S, A any] struct {
	// Init: (position f[D], Adapter.Inputs…, Data…) → Chain, with empty buffers and zero counters.
	Init *tensor.Func
	// Run: (Control, Chain, Data…) → Chain. It returns after Control.Ticks ticks, before draw Control.Until, or when
	// the buffers are full. Result i replaces input ControlInputs+i, so all of them can be donated.
	Run *tensor.Func
	// Chain holds the inputs of Run that make up the chain. Fields that this chain does not use are invalid.
	Chain Chain[S, A]
}

// ControlInputs is the number of inputs of Programs.Run that precede the Chain.
const ControlInputs = 6

// Build traces the programs.
func (c Spec[P, S, A]) Build() (*Programs[S, A], error) {
	if c.Capacity < 1 {
		return nil, fmt.Errorf("%s: buffers of %d rows, want at least 1", c.Name, c.Capacity)
	}
	p := &Programs[S, A]{}
	var err error
	if p.Init, err = c.init(p); err != nil {
		return nil, err
	}
	if p.Run, err = c.run(p); err != nil {
		return nil, err
	}
	return p, nil
}

func (c Spec[P, S, A]) init(p *Programs[S, A]) (*tensor.Func, error) {
	in := []tensor.Param{{Name: "position", DType: c.Float, Shape: []int{c.Target.Dim()}}}
	in = append(append(in, c.Adapt.Inputs()...), c.Data...)
	f, err := tensor.Trace(c.Name+"_init", c.Float, in, func(v []tensor.Value) []tensor.Value {
		data := len(in) - len(c.Data)
		s, held := c.Kernel.Init(c.Target, c.Env(v[data:]), v[0]), ResidentRows{}
		if x, ok := any(c.Kernel).(RowCache[S]); ok {
			s, held = x.Forget(s)
		}
		zero := func(d tensor.DType) tensor.Value { return tensor.In(v[0], tensor.Zeros(d)) }
		p.Chain = Chain[S, A]{
			State: s, Adapt: c.Adapt.Init(s.Current(), v[1:data]), Running: tensor.In(v[0], false),
			Counts: Counts{
				Draw: zero(tensor.U32), Row: zero(tensor.I32), Skipped: zero(tensor.I32),
				Leapfrogs: zero(tensor.I64), Divergences: zero(tensor.I64),
			},
			Buffers: c.buffers(s, held),
		}
		return tensor.Flatten(p.Chain)
	})
	return named(f, tensor.Paths(p.Chain)), err
}

// buffers returns empty draw buffers for a state, together with its resident rows.
func (c Spec[P, S, A]) buffers(s S, held ResidentRows) Buffers {
	at := s.Current().Position
	_, info := c.Kernel.End(s)
	stats := tensor.Flatten(info)
	for i, v := range stats {
		stats[i] = tensor.In(at, tensor.Zeros(v.DType(), c.Capacity))
	}
	return Buffers{
		Positions: tensor.In(at, tensor.Zeros(c.Float, c.Capacity, at.Dim(0))),
		Draws:     tensor.In(at, tensor.Zeros(tensor.U32, c.Capacity)),
		Stats:     tensor.Unflatten(info, stats),
		Held:      held,
	}
}

// Refresh traces the program (Chain.State, Data…) → Chain.State, to be run after the density or the data change.
func (c Spec[P, S, A]) Refresh(p *Programs[S, A]) (*tensor.Func, error) {
	state := paramsOf("State", p.Chain.State)
	f, err := tensor.Trace(c.Name+"_refresh", c.Float, append(state, c.Data...), func(v []tensor.Value) []tensor.Value {
		s := tensor.Unflatten(p.Chain.State, v[:len(state)])
		return tensor.Flatten(c.Kernel.Refresh(c.Target, c.Env(v[len(state):]), s))
	})
	return named(f, namesOf(state)), err
}

// Between traces a program that the host runs between transitions, for example at the end of a warmup window: (seed
// u64[], chain u32[], draw u32[], in…, Chain.State, Chain.Adapt, Data…) → Chain.Adapt. The key has the index of the
// next draw, and body receives the values of in.
func (c Spec[P, S, A]) Between(p *Programs[S, A], name string, in []tensor.Param, body func(k rng.Key, e bundle.Env, s S, a A, in []tensor.Value) A) (*tensor.Func, error) {
	return c.BetweenWith(p, name, in, func(k rng.Key, e bundle.Env, s S, a A, in []tensor.Value) (A, []tensor.Value) {
		return body(k, e, s, a, in), nil
	})
}

// BetweenWith is Between for a program with additional results, which follow Chain.Adapt.
func (c Spec[P, S, A]) BetweenWith(p *Programs[S, A], name string, in []tensor.Param, body func(k rng.Key, e bundle.Env, s S, a A, in []tensor.Value) (A, []tensor.Value)) (*tensor.Func, error) {
	params := []tensor.Param{{Name: "seed", DType: tensor.U64}, {Name: "chain", DType: tensor.U32}, {Name: "draw", DType: tensor.U32}}
	state, adapt := paramsOf("State", p.Chain.State), paramsOf("Adapt", p.Chain.Adapt)
	a := len(params) + len(in)
	b := a + len(state)
	d := b + len(adapt)
	params = append(append(append(append(params, in...), state...), adapt...), c.Data...)
	f, err := tensor.Trace(c.Name+"_"+name, c.Float, params, func(v []tensor.Value) []tensor.Value {
		k := rng.Key{Seed: v[0], Chain: v[1], Draw: v[2], Rolled: c.Rolled}
		out, more := body(k, c.Env(v[d:]), tensor.Unflatten(p.Chain.State, v[a:b]), tensor.Unflatten(p.Chain.Adapt, v[b:d]), v[3:a])
		return append(tensor.Flatten(out), more...)
	})
	return named(f, namesOf(adapt)), err
}

// paramsOf describes the Values of a struct as inputs.
func paramsOf(prefix string, x any) []tensor.Param {
	values, paths := tensor.Flatten(x), tensor.Paths(x)
	out := make([]tensor.Param, len(values))
	for i, v := range values {
		name := paths[i]
		if prefix != "" && name != "" {
			name = prefix + "." + name
		} else if prefix != "" {
			name = prefix
		}
		out[i] = tensor.Param{Name: name, DType: v.DType(), Shape: v.Shape()}
	}
	return out
}

func namesOf(params []tensor.Param) []string {
	out := make([]string, len(params))
	for i, p := range params {
		out[i] = p.Name
	}
	return out
}

// named names the first results of f. f may be nil after an error.
func named(f *tensor.Func, names []string) *tensor.Func {
	if f != nil {
		for i, name := range names {
			f.Out[i].Name = name
		}
	}
	return f
}
