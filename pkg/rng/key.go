package rng

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Purpose identifies what a key's random numbers are used for, so that two uses in one transition never share a stream.
// The values determine every run's draws: append new ones and never change existing ones.
type Purpose uint8

// The purposes.
const (
	PurposeMomentum   Purpose = iota // the momentum of a transition
	PurposeTrajectory                // direction, merge and accept decisions, by leaf
	PurposeInit                      // initial positions
	PurposeSite                      // sampling a model's sites from the prior
	PurposePredictive                // sampling sites given posterior draws
	PurposeStepSize                  // momentum of the step size search
	PurposeJitter                    // jittered trajectory length
	PurposeSubsample                 // subsample indices of a plate
	PurposeProposal                  // proposals of kernels that are not Hamiltonian
	PurposeSwap                      // swaps between temperatures or ensemble members
	PurposeGuide                     // variational guides
	PurposeSimulate                  // simulated data, as in simulation-based calibration
)

// Key identifies a stream of random blocks. Seed is u64[]. Chain and Draw are u32[]: the chain's global index, and the
// transition number counted from the start of warmup. Leaf is the leaf number in the trajectory, u32[] or i32[] below
// 2^24; if absent it is 0.
type Key struct {
	Seed        tensor.Value
	Chain, Draw tensor.Value
	Leaf        tensor.Value
	Purpose     Purpose
	// Rolled emits the generator's rounds as a loop instead of unrolling them, which gives the same bits from a tenth
	// of the code. It is meant for compilers that duplicate instructions for each use of their result.
	Rolled bool
}

// With returns the key for another purpose.
func (k Key) With(p Purpose) Key {
	k.Purpose = p
	return k
}

// At returns the key for a leaf of the trajectory. leaf is a u32[] or i32[] scalar, of which the low 24 bits are used.
func (k Key) At(leaf tensor.Value) Key {
	k.Leaf = leaf
	return k
}

// Site returns the key for the model site with the given full name: its seed is k's seed XOR SiteHash(name).
func (k Key) Site(name string) Key {
	k.Seed = k.Seed.Xor(SiteHash(name))
	return k
}

// SiteHash returns the first 8 bytes, little-endian, of SHA-256(name).
func SiteHash(name string) uint64 {
	h := sha256.Sum256([]byte(name))
	return binary.LittleEndian.Uint64(h[:8])
}

// Increment and multipliers of SplitMix64 (Steele, Lea & Flood 2014, figures 15 and 16, variant 13 of Stafford).
const (
	goldenGamma = 0x9E3779B97F4A7C15
	mixMul1     = 0xBF58476D1CE4E5B9
	mixMul2     = 0x94D049BB133111EB
)

// Fold derives the key of independent substream n ≥ 0, for example for a mixture component or the normal draw inside a
// gamma sampler. The new seed is SplitMix64's finaliser applied to seed + (n+1)·0x9E3779B97F4A7C15, so nested folds do
// not commute.
func (k Key) Fold(n int) Key { return k.mixed(k.Seed.Add(foldOffset(n))) }

// FoldAt is Fold for a traced integer n ≥ 0.
func (k Key) FoldAt(n tensor.Value) Key {
	return k.mixed(k.Seed.Add(n.Convert(tensor.U64).Add(uint64(1)).Mul(uint64(goldenGamma))))
}

// mixed returns k with its seed set to SplitMix64's finaliser of z.
func (k Key) mixed(z tensor.Value) Key {
	z = z.Xor(z.Shr(30)).Mul(uint64(mixMul1))
	z = z.Xor(z.Shr(27)).Mul(uint64(mixMul2))
	k.Seed = z.Xor(z.Shr(31))
	return k
}

func foldOffset(n int) uint64 {
	if n < 0 {
		panic("rng: Fold of a negative part")
	}
	return (uint64(n) + 1) * goldenGamma
}

func foldSeed(seed uint64, n int) uint64 {
	z := seed + foldOffset(n)
	z = (z ^ z>>30) * mixMul1
	z = (z ^ z>>27) * mixMul2
	return z ^ z>>31
}
