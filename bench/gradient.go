package bench

import (
	"encoding/binary"
	"errors"
	"math"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Gradient evaluates a model's log density and its gradient again and again within one program, so that no call from
// outside, and nothing of the sampler, is in its time. One goroutine at a time may use it.
type Gradient struct {
	loop  *compiled.Evaluator
	start []byte // position
	nudge float64
}

// Inputs of the loop before the data columns.
const (
	inTurns = iota
	inNudge
	inPosition
	inColumns
)

// nudge is the part of the log density and of the gradient that a turn adds to the position: too little to move it, and
// enough that no turn can be left out or shared with another.
const nudge = 1e-9

// turn is the carry of the loop.
type turn struct{ Left, Position tensor.Value }

// NewGradient compiles the loop of what a model's chains run. It begins where chain 0 of seed 0 does.
func NewGradient(eng engine.Engine, r *model.Reduced) (*Gradient, error) {
	start, err := compiled.EvaluateOnData(eng, r.Init, r.Columns)
	if err != nil {
		return nil, err
	}
	f, err := traceLoop(r.Bundle)
	if err != nil {
		return nil, err
	}
	loop, err := compiled.NewEvaluator(eng, f, r.Columns...)
	if err != nil {
		return nil, err
	}
	return &Gradient{loop, engine.Bytes(start[0]), nudge}, nil
}

// traceLoop traces (turns i32[], nudge f[], position f[D], columns…) → position f[D].
func traceLoop(b *model.Bundle) (*tensor.Func, error) {
	density := b.LogDensity
	target := model.Target{LogDensity: density}
	in := append([]tensor.Param{{Name: "turns", DType: tensor.I32}, {Name: "nudge", DType: density.Float}}, density.In...)
	return tensor.Trace("gradient_loop", density.Float, in, func(v []tensor.Value) []tensor.Value {
		env := b.Manifest.DataEnv(v[inColumns:])
		end := tensor.While(turn{v[inTurns], v[inPosition]},
			func(t turn) tensor.Value { return t.Left.Gt(0) },
			func(t turn) turn {
				value, gradient := target.At(env, t.Position)
				return turn{t.Left.Sub(1), t.Position.Add(gradient.Add(value).Mul(v[inNudge]))}
			})
		return []tensor.Value{end.Position}
	})
}

// StayAt fixes each coordinate of an f64 model. The nudge would move a position at which the log density is huge.
func (g *Gradient) StayAt(coordinate func(i int) float64) {
	g.nudge = 0
	for i := range len(g.start) / 8 {
		binary.LittleEndian.PutUint64(g.start[8*i:], math.Float64bits(coordinate(i)))
	}
}

// CheckFinite returns an error unless the last Run's evaluations were finite. A solver that fails is misleadingly fast.
func (g *Gradient) CheckFinite() error {
	for _, x := range g.loop.Results()[0].Float64s() {
		if math.IsNaN(x) || math.IsInf(x, 0) {
			return errors.New("the log density or its gradient is not finite at the timed point")
		}
	}
	return nil
}

// Run makes n evaluations.
func (g *Gradient) Run(n int) error {
	if err := g.loop.Put(inTurns, binary.LittleEndian.AppendUint32(nil, uint32(n))); err != nil {
		return err
	}
	if err := g.loop.PutFloats(inNudge, []float64{g.nudge}); err != nil {
		return err
	}
	if err := g.loop.Put(inPosition, g.start); err != nil {
		return err
	}
	return g.loop.Run()
}

// Turns returns a number of evaluations that take at least d.
func (g *Gradient) Turns(d time.Duration) (int, error) {
	for n := 1; ; n *= 2 {
		elapsed, err := g.time(n)
		if err != nil || elapsed >= d {
			return n, err
		}
	}
}

func (g *Gradient) time(n int) (time.Duration, error) {
	begin := time.Now()
	err := g.Run(n)
	return time.Since(begin), err
}

// Close frees the program.
func (g *Gradient) Close() error { return g.loop.Close() }
