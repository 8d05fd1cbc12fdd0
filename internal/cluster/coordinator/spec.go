package coordinator

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
)

// RunID names a run. It has 1 to 64 letters, digits, '-' and '_', so it can be part of a subject or a path.
type RunID string

// WorkerID names a worker, with the syntax of a RunID. The name belongs to the process that registered it last.
type WorkerID string

// CommandID is the idempotency key of a user's command: 16 random bytes that the sender chooses once.
type CommandID [16]byte

// Epoch numbers the leases of a pack, starting at 1. It is a fencing token: a block is committed only under the epoch
// of a lease that is currently held.
type Epoch uint64

// Digest is a SHA-256 hash.
type Digest [sha256.Size]byte

func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// Size limits for commands. Larger values are kept in the store and referred to by digest.
const (
	MaxName        = 64
	MaxPacks       = 1 << 16
	MaxWarmup      = 1 << 14 // warmup blocks
	MaxDraws       = 1 << 40 // per chain
	MaxBlockDraws  = 1 << 24
	MaxManifest    = 1 << 20 // bytes of Spec.Manifest
	MaxReport      = 1 << 16 // bytes of Block.Report
	MaxPayload     = 1 << 20 // bytes of Decide.Payload
	MaxReason      = 1 << 12 // bytes of Fail.Reason
	MaxClasses     = 16
	MaxClass       = 256     // bytes of a replay class's name
	MaxBatch       = 1 << 14 // elements of a list in a command
	MaxBlocks      = 1 << 24 // sampling blocks per pack
	MaxControl     = 1 << 14 // Stop, Resume and Extend commands per run
	MaxMoves       = 1 << 10 // migrations between replay classes per run
	MaxLeaseMillis = 3_600_000
)

// Step is one block of warmup.
type Step struct {
	Draws   uint32 // per chain
	Barrier bool   // all packs synchronise after this block and wait for a decision
	Open    bool   // the barrier's decision may exclude stragglers, which adopt it when they arrive
}

// Spec describes a run: packs of chains that each sample the warmup blocks and then blocks of BlockDraws draws per
// chain. Only the first Draws post-warmup draws count, in every pack; any surplus in the last block is kept in case the
// run is extended.
type Spec struct {
	Packs      uint32
	Warmup     []Step
	BlockDraws uint32 // draws per chain in a sampling block
	Draws      uint64 // post-warmup draws per chain
	// CheckEvery is the number of sampling blocks between evaluations of the stop rule; 0 means there is no rule.
	CheckEvery uint32
	// LeaseMillis is the lease TTL, from 1 to MaxLeaseMillis.
	LeaseMillis uint32
	// LateMillis is how long a pack may go without a commit before it is a straggler and an idle worker gets a second
	// lease on it; 0 means never.
	LateMillis uint32
	// Classes lists the replay classes whose workers may run packs. If it is empty, the first lease fixes the run's
	// class.
	Classes []string
	// Engine is the engine that workers must have, or "" for any. It matches the first word of a worker's class, or the
	// part of that word before a colon.
	Engine   string
	Width    uint32 // chains in the largest pack, which some workers may not accept
	Manifest []byte // opaque: the program, data, seed, stop rule and anything else a worker needs
}

// Validate returns an error that joins all problems.
func (s *Spec) Validate() error {
	var problems []error
	within := func(what string, n, low, high uint64) {
		if n < low || n > high {
			problems = append(problems, fmt.Errorf("%s is %d, want %d … %d", what, n, low, high))
		}
	}
	within("the number of packs", uint64(s.Packs), 1, MaxPacks)
	within("the number of warmup blocks", uint64(len(s.Warmup)), 0, MaxWarmup)
	within("a block's number of draws", uint64(s.BlockDraws), 1, MaxBlockDraws)
	within("the number of draws", s.Draws, 0, MaxDraws)
	within("the number of sampling blocks", blocksOf(s.Draws, max(1, s.BlockDraws)), 0, MaxBlocks)
	within("the lease duration in ms", uint64(s.LeaseMillis), 1, MaxLeaseMillis)
	within("the length of the manifest", uint64(len(s.Manifest)), 0, MaxManifest)
	within("the number of replay classes", uint64(len(s.Classes)), 0, MaxClasses)
	within("the length of an engine's name", uint64(len(s.Engine)), 0, MaxClass)
	for _, c := range s.Classes {
		within("the length of a replay class's name", uint64(len(c)), 1, MaxClass)
	}
	problems = append(problems, validateSteps(s.Warmup))
	return errors.Join(problems...)
}

// blocksOf returns the number of blocks needed for the given number of draws.
func blocksOf(draws uint64, blockDraws uint32) uint64 {
	return (draws + uint64(blockDraws) - 1) / uint64(blockDraws)
}

func validateSteps(steps []Step) error {
	for i, s := range steps {
		if s.Draws < 1 || s.Draws > MaxBlockDraws {
			return fmt.Errorf("block %d of warmup has %d draws, want 1 … %d", i, s.Draws, MaxBlockDraws)
		}
		if s.Open && !s.Barrier {
			return fmt.Errorf("block %d of warmup is marked as open, but is not a barrier", i)
		}
	}
	return nil
}

// validName reports whether s is a valid RunID or WorkerID.
func validName(s string) bool {
	if len(s) == 0 || len(s) > MaxName {
		return false
	}
	for _, c := range []byte(s) {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		if !letter && (c < '0' || c > '9') && c != '-' && c != '_' {
			return false
		}
	}
	return true
}

// Genesis returns the digest that precedes a pack's first block. It binds the pack's hash chain to the run, its spec
// and the pack.
func Genesis(id RunID, s *Spec, pack uint32) Digest { return genesis(s.digest(id), pack) }

func genesis(run Digest, pack uint32) Digest {
	return sha256.Sum256(binary.LittleEndian.AppendUint32(run[:], pack))
}

// digest returns the digest of a run's name and spec.
func (s *Spec) digest(id RunID) Digest {
	var c coder
	c.run(&id)
	s.code(&c)
	return sha256.Sum256(c.Out)
}
