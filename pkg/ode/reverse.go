package ode

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file backpropagates through the accepted steps of an adaptive method. Programs can't allocate, so the tape has a
// fixed length, whatever the limit on the steps. Earlier steps are computed again from checkpoints, by recursive bisection
// (Griewank 1992): n steps then cost about 1 + log₂(n/tape)/2 more forward passes.

const (
	// The tape has baseTape rows, and tapePerOutput for each output time. Clearing a longer one would cost more than a short
	// solve, as from one dose to the next.
	baseTape, tapePerOutput = 1000, 8
	// checkpoints is enough to bisect 2³¹ steps until they fit on the tape.
	checkpoints = 26
)

// tape holds the latest accepted steps, in ring buffers.
type tape struct {
	Times, Lengths tensor.Value
	Ys             tensor.Value // y before each step, or at its stages if keepsStages
	Ends           tensor.Value // i32, which of the output times a step ends at, or -1
}

// row returns the place of a step in the tape.
func (a *adaptive) row(step tensor.Value) tensor.Value { return step.Rem(a.rows) }

// adjoint is the state of the reverse pass: the cotangents of y before a step and of the captured values.
type adjoint struct {
	Left tensor.Value // i32, steps
	Y    tensor.Value
	Uses []tensor.Value
}

func (a *adaptive) reverse(args, out, ct []tensor.Value) []tensor.Value {
	t0, times, uses := args[1], args[2], args[3:]
	solved := outcome{
		Solution: out[0],
		Tape:     tape{Times: out[1], Lengths: out[2], Ys: out[3], Ends: out[4]},
		Taken:    out[5],
		Used:     out[6],
		Switched: out[8],
	}
	end := adjoint{Left: solved.Used, Y: tensor.ZerosLike(args[0])}
	for _, v := range uses {
		if v.DType().IsFloat() {
			end.Uses = append(end.Uses, tensor.ZerosLike(v))
		}
	}
	oldest := solved.Taken.Sub(a.rows - 1).Max(0) // a rejected step may have overwritten one more
	end = a.unwind(end, oldest, solved.Switched, solved.Tape, uses, ct[0])
	if a.rows <= a.most {
		end = a.replay(end, args, ct[0])
	}
	// The cotangents of the output times and of t0 follow from dy/dt at those times.
	_, slopes := tensor.ScanN(nil, []tensor.Value{times, solved.Solution, ct[0]}, a.m, false, func(_, x []tensor.Value) ([]tensor.Value, []tensor.Value) {
		return nil, []tensor.Value{a.f.at(x[0], x[1], uses).Mul(x[2]).Sum()}
	})
	return slices.Concat([]tensor.Value{end.Y, a.f.at(t0, args[0], uses).Mul(end.Y).Sum().Neg(), slopes[0]}, end.Uses)
}

// replay backpropagates through the steps that are no longer on the tape. Each round starts from the latest checkpoint. If
// the steps after it fit on the tape, it unwinds them and drops the checkpoint; otherwise it adds one halfway.
func (a *adaptive) replay(from adjoint, args []tensor.Value, ct tensor.Value) adjoint {
	type state struct {
		Adjoint adjoint
		Stack   []tensor.Value // the fields of a stepper, with a row for each checkpoint
		Top     tensor.Value   // i32, the last row in use
		Rounds  tensor.Value   // i32; a counter shows the watchdog that the loop ends
	}
	c := a.control(args[0])
	start := a.start(c, args)
	zero := tensor.Lift(int32(0))
	first := state{Adjoint: from, Top: zero, Rounds: zero}
	for _, v := range tensor.Flatten(start) {
		first.Stack = append(first.Stack, v.BroadcastTo(append([]int{checkpoints}, v.Shape()...)...))
	}
	more := func(s state) tensor.Value { return s.Adjoint.Left.Gt(0).And(s.Rounds.Lt(math.MaxInt32)) }
	return tensor.While(first, more, func(s state) state {
		var fields []tensor.Value
		for _, rows := range s.Stack {
			fields = append(fields, rows.Row(s.Top))
		}
		checkpoint := tensor.Unflatten(start, fields)
		gap := s.Adjoint.Left.Sub(checkpoint.Taken)
		fits := gap.Lt(a.rows)
		target := checkpoint.Taken.Add(tensor.Select(fits, gap, gap.Div(2)))
		end := a.integrate(c, checkpoint, args, target)
		// An engine that rounds this copy of the loop differently may need fewer steps, and must not go on for ever.
		s.Adjoint.Left = tensor.Select(end.At.Taken.Lt(target), end.At.Taken, s.Adjoint.Left)
		next := state{
			Adjoint: a.unwind(s.Adjoint, tensor.Select(fits, checkpoint.Taken, s.Adjoint.Left), end.At.Switched, end.Tape, args[3:], ct),
			Top:     s.Top.Add(tensor.Select(fits, int32(-1), int32(1))),
			Rounds:  s.Rounds.Add(1),
		}
		for i, v := range tensor.Flatten(end.At) {
			next.Stack = append(next.Stack, s.Stack[i].SetRow(s.Top.Add(1), v))
		}
		return next
	}).Adjoint
}

// unwind backpropagates through the steps on a tape, down to the given one. ct is the cotangent of the solution.
func (a *adaptive) unwind(from adjoint, oldest, switched tensor.Value, steps tape, uses []tensor.Value, ct tensor.Value) adjoint {
	if len(a.phases) > 1 {
		from = a.unwindPhase(a.phases[1], from, oldest.Max(switched), steps, uses, ct)
	}
	return a.unwindPhase(a.phases[0], from, oldest, steps, uses, ct)
}

func (a *adaptive) unwindPhase(by phase, from adjoint, oldest tensor.Value, steps tape, uses []tensor.Value, ct tensor.Value) adjoint {
	return tensor.While(from,
		func(s adjoint) tensor.Value { return s.Left.Gt(oldest) },
		func(s adjoint) adjoint {
			k := a.row(s.Left.Sub(1))
			at := steps.Ends.Row(k)
			y := s.Y.Add(tensor.Select(at.Ge(0), ct.Row(at.Max(0)), 0.0))
			got := by.back(steps.Times.Row(k), steps.Lengths.Row(k), steps.Ys.Row(k), uses, y)
			moved := steps.Lengths.Row(k).Gt(0)
			next := adjoint{Left: s.Left.Sub(1), Y: tensor.Select(moved, got[0], y)}
			for i, v := range got[1:] {
				next.Uses = append(next.Uses, s.Uses[i].Add(tensor.Select(moved, v, 0.0)))
			}
			return next
		})
}
