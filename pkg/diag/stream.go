package diag

import (
	"fmt"
	"math"
	"slices"
)

// Stream computes online diagnostics from the moments of blocks of draws. It uses only the blocks that every chain has
// completed, rounded down to full batches, so its results are a bit-exact function of the ledger. Blocks of different
// chains may arrive in any order, but each chain's must arrive in sequence.
//
// It keeps at most longest batches per chain and parameter, merging neighbours as needed, so memory does not grow with
// the run. A chain that is ahead of the slowest needs extra batches in proportion to its lead.
type Stream struct {
	// Columns is as in Workspace: if it is positive, more than FewChains chains get an R-hat and an ESS that hold for
	// short chains too, computed from the draws' moments instead of their ranks.
	Columns int

	parameters, superchains int
	longest                 int // batches per chain at which neighbours are merged
	blocks                  int // blocks completed by every chain
	level                   int // a full batch has 1<<level blocks
	chains                  [][]batch
	places                  []place // blocks that only some chains have completed, in order
}

// place tracks a block number that not every chain has completed.
type place struct{ draws, chains int } // draws per chain; chains that have completed it

// batch is 1<<level consecutive blocks of a chain, aligned to a multiple of that count. Blocks are merged as a binary
// tree, so the bits do not depend on when the batch size doubled. A chain holds full batches followed by ever shorter
// ones.
type batch struct {
	ChainMoments
	level int
}

// Limits on the batches per chain. The total over all chains is enough to estimate the variance of the batch means to
// 10 %.
const (
	fewestBatches  = 16
	mostBatches    = 64
	batchesWanted  = 512
	batchesForESS  = 100 // the ESS uses the longest batches that leave this many in total
	fewestForChain = 2   // and this many per chain
)

// NewStream returns an empty stream for chains grouped into equal superchains. It panics unless superchains divides
// chains.
func NewStream(chains, parameters, superchains int) *Stream {
	if chains < 1 || superchains < 1 || chains%superchains != 0 {
		panic(fmt.Sprintf("diag: %d chains do not make %d superchains of equal size", chains, superchains))
	}
	s := &Stream{parameters: parameters, superchains: superchains, longest: fewestBatches, chains: make([][]batch, chains)}
	for s.longest < mostBatches && s.longest*chains < batchesWanted {
		s.longest *= 2
	}
	return s
}

// Add takes ownership of a block. Blocks with the same number must have the same number of draws in every chain. If the
// chains, parameters or draws do not match, Add returns an error and leaves the stream unchanged.
func (s *Stream) Add(b *BlockMoments) error {
	if b.First < 0 || len(b.Chains) == 0 || b.First+len(b.Chains) > len(s.chains) || b.Parameters != s.parameters {
		return fmt.Errorf("diag: a block of chains %d to %d with %d parameters in a stream of %d chains with %d", b.First, b.First+len(b.Chains)-1, b.Parameters, len(s.chains), s.parameters)
	}
	for i := range b.Chains {
		if n := b.Chains[i].Draws; n < 1 || n != b.Chains[0].Draws {
			return fmt.Errorf("diag: a block has %d draws of chain %d and %d of chain %d", n, b.First+i, b.Chains[0].Draws, b.First)
		}
		if at := s.ahead(b.First + i); at < len(s.places) && s.places[at].draws != b.Chains[0].Draws {
			return fmt.Errorf("diag: block %d of chain %d has %d draws, those of other chains %d", s.blocks+at, b.First+i, b.Chains[0].Draws, s.places[at].draws)
		}
	}
	for i := range b.Chains {
		at := s.ahead(b.First + i)
		if at == len(s.places) {
			s.places = append(s.places, place{draws: b.Chains[i].Draws})
		}
		s.places[at].chains++
		s.chains[b.First+i] = join(append(s.chains[b.First+i], batch{b.Chains[i], 0}), s.level)
	}
	s.settle()
	return nil
}

// ahead returns a chain's lead over the slowest, in blocks.
func (s *Stream) ahead(chain int) int {
	n := -s.blocks
	for i := range s.chains[chain] {
		n += 1 << s.chains[chain][i].level
	}
	return n
}

// settle counts the blocks that all chains have.
func (s *Stream) settle() {
	for len(s.places) > 0 && s.places[0].chains == len(s.chains) {
		s.places = slices.Delete(s.places, 0, 1) // in place: the slice may never become empty
		s.blocks++
		if s.blocks == s.longest<<s.level {
			s.level++
			for c := range s.chains {
				s.chains[c] = double(s.chains[c], s.level)
			}
		}
	}
}

// join merges the last two batches while they have equal length and are below level full.
func join(b []batch, full int) []batch {
	for n := len(b); n > 1 && b[n-1].level < full && b[n-1].level == b[n-2].level; n-- {
		b[n-2].merge(&b[n-1])
		b[n-1] = batch{}
		b = b[:n-1]
	}
	return b
}

// double merges neighbouring full batches after the batch size has doubled.
func double(b []batch, full int) []batch {
	n := 0
	for i := 0; i < len(b); n, i = n+1, i+1 {
		b[n] = b[i]
		if i+1 < len(b) && b[i].level == full-1 && b[i+1].level == full-1 {
			b[n].merge(&b[i+1])
			i++
		}
	}
	clear(b[n:])
	return b[:n]
}

// merge adds the batch that follows, of the same length.
func (b *batch) merge(next *batch) {
	for i := range b.Mean {
		m := mergeMoments(b.moments(i), next.moments(i))
		b.Mean[i], b.M2[i] = m.mean, m.m2
	}
	b.Draws += next.Draws
	b.Energy.merge(next.Energy)
	b.Divergences += next.Divergences
	b.level++
}

// moments returns the moments of parameter i.
func (b *batch) moments(i int) moments { return moments{float64(b.Draws), b.Mean[i], b.M2[i]} }

// full returns chain c's full batches, up to the last that every chain has completed.
func (s *Stream) full(c int) []batch { return s.chains[c][:s.blocks>>s.level] }

// pairs merges adjacent pairs of from into dst, dropping an odd last element. dst may alias from.
func pairs(dst, from []moments) []moments {
	n := len(from) / 2
	for k := range n {
		dst[k] = mergeMoments(from[2*k], from[2*k+1])
	}
	return dst[:n]
}

// Draws returns the number of draws per chain that the diagnostics cover.
func (s *Stream) Draws() int {
	n := 0
	for _, b := range s.full(0) {
		n += b.Draws
	}
	return n
}

// StreamChain holds a chain's online diagnostics.
type StreamChain struct {
	EBFMI       float64 // as EBFMI
	Divergences int
}

// Chain returns the diagnostics of a chain.
func (s *Stream) Chain(chain int) StreamChain {
	var energy Energies
	divergences := 0
	for _, b := range s.full(chain) {
		energy.merge(b.Energy)
		divergences += b.Divergences
	}
	return StreamChain{energy.ebfmi(), divergences}
}

// Streamed holds a parameter's online diagnostics. Values that cannot be estimated yet are NaN.
type Streamed struct {
	Mean, SD float64
	// ESS and MCSE of the mean estimate what ESSMean and MCSEMean return, from batch means and their autocorrelation, which
	// includes the variance between chains: chains that never meet have an ESS of about their number. ESS = SD²/MCSE². With
	// n independent batches its relative error is about √(2/n), and n ≥ 100 where the blocks allow it.
	ESS, MCSE float64
	// RHat is SplitGelmanRubin with the chains split at a batch boundary. An odd middle batch is dropped.
	RHat       float64
	NestedRHat float64 // see NestedRHatOf
}

// Parameter returns the diagnostics of parameter i. Chains are merged in order, so the same blocks give the same bits.
func (s *Stream) Parameter(i int) Streamed {
	draws := s.Draws()
	if nan := math.NaN(); draws == 0 {
		return Streamed{nan, nan, nan, nan, nan, nan}
	}
	means, variances := make([]float64, len(s.chains)), make([]float64, len(s.chains))
	var all moments
	for c := range s.chains {
		var w moments
		for _, b := range s.full(c) {
			w = mergeMoments(w, b.moments(i))
		}
		means[c], variances[c] = w.mean, w.m2/(w.count-1)
		all = mergeMoments(all, w)
	}
	if draws == 1 {
		variances = nil
	}
	variance := all.m2 / (all.count - 1)
	out := Streamed{
		Mean: all.mean, SD: math.Sqrt(variance), ESS: math.NaN(), MCSE: math.Sqrt(s.errorVariance(i, variance, means)), RHat: s.splitRHat(i),
		NestedRHat: NestedRHatOf(means, variances, s.superchains),
	}
	if ess := out.SD / out.MCSE; ess > 0 {
		out.ESS = ess * ess
	}
	return out
}

// splitRHat returns the split R-hat from the halves of the full batches of each chain.
func (s *Stream) splitRHat(i int) float64 {
	half := s.blocks >> s.level / 2
	if half < 1 {
		return math.NaN()
	}
	means, variances := make([]float64, 0, 2*len(s.chains)), make([]float64, 0, 2*len(s.chains))
	count := 0.0
	for c := range s.chains {
		full := s.full(c)
		for _, part := range [][]batch{full[:half], full[len(full)-half:]} {
			var m moments
			for _, b := range part {
				m = mergeMoments(m, b.moments(i))
			}
			means, variances, count = append(means, m.mean), append(variances, m.m2/(m.count-1)), m.count
		}
	}
	if count < 2 {
		return math.NaN()
	}
	standard := scaleReduction(means, variances, count)
	if !s.manyChains() {
		return standard
	}
	if excess := excessRHat(means, mean(variances), count, s.Columns, false); max(excess, standard) > MaxRHat {
		return excess
	}
	return standard
}

// manyChains reports whether the stream uses the estimators for many chains.
func (s *Stream) manyChains() bool { return s.Columns > 0 && len(s.chains) > FewChains }
