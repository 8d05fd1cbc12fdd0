package kernels

import "github.com/drey-sampler/drey/pkg/tensor"

// UTurnRule selects the U-turn checks made when two subtrees merge. With u the whitened momentum at an end of the
// trajectory and ρ a sum of momenta, a check passes if u·ρ > 0 at both ends (Betancourt 2017, appendix A.4.2).
type UTurnRule uint8

// The rules.
const (
	// StanRule checks the merged trajectory, and also each half extended by the nearest leaf of the other half. Without
	// those two checks, trajectories on nearly independent normal targets miss U-turns and run twice too long (Stan
	// 2.21 release notes).
	StanRule UTurnRule = iota
	// NumPyroRule checks only the merged trajectory, with half of each end's momentum subtracted from ρ.
	NumPyroRule
)

// Checkpoints hold what later U-turn checks need from earlier leaves, f[max tree depth, D] each. An even leaf n of a
// subtree occupies row popcount(n/2) until a later even leaf overwrites it. The row has the leaf's momentum, the sum of
// momenta up to and including it, and the previous leaf's momentum. Rows are updated in place.
type Checkpoints struct {
	Momentum, Sum, Last tensor.Value
}

// checkpointRows returns the rows of the first leaves of all subtrees that end at leaf n, i32, from high (the shortest)
// down to low. An even leaf ends no subtree and occupies row high. Source: Phan, Pradhan & Jankowiak (2019), algorithm
// 2.
func checkpointRows(n tensor.Value) (low, high tensor.Value) {
	high = n.Shr(1).Popcount()
	trailingOnes := n.And(n.Add(1).Not()).Popcount()
	return high.Sub(trailingOnes).Add(1), high
}

// uTurnResult is the result of checkUTurn.
type uTurnResult struct {
	Checkpoints Checkpoints
	Turning     tensor.Value
}

// checkUTurn checks all nested subtrees that end at the newest leaf, if it is odd, and updates the checkpoints. before
// is the previous leaf's momentum.
func (n NUTS) checkUTurn(s NUTSState, before tensor.Value) (NUTSState, tensor.Value) {
	low, high := checkpointRows(s.Leaf)
	if n.Abreast {
		return n.checkUTurnBatched(s, before, low, high)
	}
	c := tensor.Cond(s.Leaf.And(1).Ne(0),
		func() uTurnResult {
			turning := n.turningWithin(s, low, high)
			c := s.Checkpoints
			_, next := checkpointRows(s.Leaf.Add(1))
			c.Last = c.Last.SetRow(next, s.Moving.Momentum)
			return uTurnResult{c, turning}
		},
		func() uTurnResult {
			c := s.Checkpoints
			c.Momentum, c.Sum = c.Momentum.SetRow(high, s.Moving.Momentum), c.Sum.SetRow(high, s.Sum)
			return uTurnResult{c, tensor.In(s.Leaf, false)}
		})
	s.Checkpoints = c.Checkpoints
	return s, c.Turning
}

// checkUTurnBatched is the batched form of checkUTurn. At the first leaf it also stores the momentum that Begin drew.
func (n NUTS) checkUTurnBatched(s NUTSState, before, low, high tensor.Value) (NUTSState, tensor.Value) {
	odd, first := s.Leaf.And(1).Ne(0), s.Steps.Eq(1)
	turning := tensor.Cond(odd,
		func() tensor.Value { return n.turningBatched(s, before, low, high) },
		func() tensor.Value { return tensor.In(s.Leaf, false) })
	odd = odd.Or(turning) // same value, but orders the writes after the reads, or XLA would copy the arrays
	_, next := checkpointRows(s.Leaf.Add(1))
	even := tensor.Select(odd, nowhere, high)
	c := &s.Checkpoints
	c.Momentum, c.Sum = writeRow(c.Momentum, even, s.Moving.Momentum), writeRow(c.Sum, even, s.Sum)
	last := tensor.Select(first, 0, tensor.Select(odd, next, nowhere))
	c.Last = writeRow(c.Last, last, tensor.Select(first, before, s.Moving.Momentum))
	return s, turning
}

// lastOfTree returns Checkpoints.Last with the momentum of the end from which a new subtree is about to grow.
func (s NUTSState) lastOfTree(done tensor.Value) tensor.Value {
	grows := s.Leaf.Eq(0).And(done.Not())
	return writeRow(s.Checkpoints.Last, tensor.Select(grows, 0, nowhere), s.Moving.Momentum)
}

// rowScan is the carry of the loop over checkpoint rows.
type rowScan struct{ Row, Turning tensor.Value }

// turningWithin checks the subtrees whose first leaves are in rows high down to low, stopping at the first U-turn. The
// shortest has two leaves, for which all checks and rules coincide.
func (n NUTS) turningWithin(s NUTSState, low, high tensor.Value) tensor.Value {
	end := s.Moving.Momentum
	first := s.Checkpoints.Momentum.Row(high)
	both := first.Add(end)
	found := tensor.While(rowScan{high.Sub(1), noUTurn(both, first, end).Not()},
		func(q rowScan) tensor.Value { return q.Row.Ge(low).And(q.Turning.Not()) },
		func(q rowScan) rowScan {
			return rowScan{q.Row.Sub(1), n.turningFrom(s, q.Row)}
		})
	return found.Turning
}

// turningFrom checks the subtree from the leaf in a row, which must be below high, to the newest leaf.
func (n NUTS) turningFrom(s NUTSState, row tensor.Value) tensor.Value {
	c, inner := s.Checkpoints, row.Add(1)
	first := c.Momentum.Row(row)
	return n.turning(mergedSpan{
		first: first, middle: c.Momentum.Row(inner), beforeMiddle: c.Last.Row(inner), end: s.Moving.Momentum,
		upTo: s.Sum, before: c.Sum.Row(row).Sub(first), upToMiddle: c.Sum.Row(inner),
	})
}

// turningBatched is the batched form of turningWithin. The row depends only on the iteration, so all lanes read the
// same row. The leaf in row high immediately precedes the newest.
func (n NUTS) turningBatched(s NUTSState, before, low, high tensor.Value) tensor.Value {
	end := s.Moving.Momentum
	if n.turns.IsValid() {
		row := tensor.In(low, tensor.Iota(tensor.I32, 0, n.MaxTreeDepth)).Sub(1)
		return noUTurn(before.Add(end), before, end).Not().Or(n.turns.And(row.Ge(low)).And(row.Lt(high)).Any())
	}
	found := tensor.While(rowScan{tensor.In(low, 0), noUTurn(before.Add(end), before, end).Not()},
		func(q rowScan) tensor.Value { return q.Row.Lt(high).And(q.Turning.Not()) },
		func(q rowScan) rowScan {
			return rowScan{q.Row.Add(1), n.turningFrom(s, q.Row).And(q.Row.Ge(low))}
		})
	return found.Turning
}

// turningAtOnce makes every U-turn check that the newest leaf may need, without a loop, before the checkpoints are
// updated. Of the result, bool[max tree depth], element 0 is turningTree and element r + 1 is turningFrom row r.
func (n NUTS) turningAtOnce(s NUTSState, before tensor.Value) tensor.Value {
	c, end := s.Checkpoints, s.Moving.Momentum
	isTop := tensor.In(s.Leaf, tensor.Iota(tensor.I32, 0, n.MaxTreeDepth, 1)).Eq(0)
	shifted := func(top, rows tensor.Value) tensor.Value { // XLA would launch a kernel for a concatenation
		return tensor.Select(isTop, top, rows.Pad(0.0, []int{1, 0}, []int{0, 0}).Slice(0, 0, n.MaxTreeDepth))
	}
	first := s.Steps.Eq(1) // the only leaf that completes a subtree and also writes row 0
	return n.turning(mergedSpan{
		first: shifted(s.Other.Momentum, c.Momentum), middle: tensor.Select(first, end, c.Momentum),
		beforeMiddle: tensor.Select(first, before, c.Last), end: end,
		upTo: s.Sum, before: shifted(tensor.ZerosLike(end), c.Sum.Sub(c.Momentum)), upToMiddle: tensor.Select(first, s.Sum, c.Sum),
	})
}

// turningTree checks the tree merged with the completed subtree. The tree's half runs from the opposite end to the leaf
// that precedes the subtree's row 0.
func (n NUTS) turningTree(s NUTSState) tensor.Value {
	if n.turns.IsValid() {
		return n.turns.Slice(0, 0, 1).Squeeze(0)
	}
	c := s.Checkpoints
	return n.turning(mergedSpan{
		first: s.Other.Momentum, middle: c.Momentum.Row(0), beforeMiddle: c.Last.Row(0), end: s.Moving.Momentum,
		upTo: s.Sum, before: tensor.ZerosLike(s.Sum), upToMiddle: c.Sum.Row(0),
	})
}

// mergedSpan is a trajectory made of two halves. first, middle, beforeMiddle and end are the momenta f[D] of its first
// leaf, the first leaf of its second half, the leaf before that, and its last leaf. upTo, before and upToMiddle are
// running sums f[D] of momenta: through the last leaf, before the first, and through middle. With a leading
// axis they describe several trajectories.
type mergedSpan struct {
	first, middle, beforeMiddle, end tensor.Value
	upTo, before, upToMiddle         tensor.Value
}

// turning reports a U-turn. Early in warmup it instead reports whether the momenta at the two ends point in opposite
// directions. On a normal target that takes a quarter of a period, whereas a U-turn takes half.
func (n NUTS) turning(j mergedSpan) tensor.Value {
	if n.early.IsValid() {
		rule := n
		rule.early = tensor.Value{}
		return tensor.Cond(n.early,
			func() tensor.Value { return j.first.Mul(j.end).Sum(-1).Gt(0.0).Not() },
			func() tensor.Value { return rule.turning(j) })
	}
	all := j.upTo.Sub(j.before)
	if n.Rule == NumPyroRule {
		return noUTurn(all.Sub(j.first.Add(j.end).Mul(0.5)), j.first, j.end).Not()
	}
	firstHalf := j.upToMiddle.Sub(j.before)
	secondHalf := j.upTo.Sub(j.upToMiddle).Add(j.middle).Add(j.beforeMiddle)
	return noUTurn(all, j.first, j.end).
		And(noUTurn(firstHalf, j.first, j.middle)).
		And(noUTurn(secondHalf, j.beforeMiddle, j.end)).Not()
}

// noUTurn reports whether a trajectory with end momenta u and v and momentum sum rho passes the U-turn check. It uses
// Mul and Sum instead of Dot, because they fuse into the loop that computes rho.
func noUTurn(rho, u, v tensor.Value) tensor.Value {
	return rho.Mul(u).Sum(-1).Min(rho.Mul(v).Sum(-1)).Gt(0.0)
}
