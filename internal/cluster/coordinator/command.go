package coordinator

// Command is a log entry that the state machine applies. Only this package implements it.
type Command interface {
	kind() kind
	code(c *coder)
}

// kind tags a command's type on disk and on the wire. The list is append-only.
type kind uint8

const (
	kindSubmit kind = 1 + iota
	kindStop
	kindResume
	kindExtend
	kindRegister
	kindAcquire
	kindRenew
	kindRelease
	kindDrain
	kindCommit
	kindDecide
	kindFail
	kindTick
	kindTimed
	kindCompiled
	kindMove
	kindRemove
	kindCleared
	kindKeepData
	kindDropData
	kindAssign
	kindFetched
)

// Submit starts a run.
type Submit struct {
	Run     RunID
	Spec    Spec
	Allowed uint64 // time limit in ms of work, after which the run stops; 0 means no limit
}

// Stop ends a run early. At determines how many draws per chain count; any further draws are kept in case the run is
// resumed.
type Stop struct {
	ID  CommandID
	Run RunID
	At  StopAt
}

// StopAt selects how many draws per chain a stopped run keeps. The cutoff is a number of committed blocks, is the same
// for all packs, and never depends on the values of the draws.
type StopAt uint8

// Stopping points. The list is append-only.
const (
	// Foremost stops at the leading pack's position, once the others have caught up. During warmup it stops
	// immediately. Only commands written by earlier versions use it.
	Foremost  StopAt = iota
	AtOnce           // stop now, with the draws that all packs have
	Following        // like Foremost, but wait for the first sampling block if no pack has one
)

// Resume continues a stopped or failed run up to its requested number of draws.
type Resume struct {
	ID      CommandID
	Run     RunID
	Allowed uint64 // as in Submit, counted from now
}

// Extend raises a run's number of draws per chain to Target, which must exceed the current target. A finished or
// stopped run starts again.
type Extend struct {
	ID      CommandID
	Run     RunID
	Target  uint64
	Allowed uint64 // as in Submit, counted from now; 0 leaves the limit of an active run unchanged
}

// Register announces a worker and its replay class: the engine, the precision and everything else that determines the
// bits of a draw. A new process that reuses a name has a higher Incarnation, which ends its predecessor's leases.
type Register struct {
	Worker      WorkerID
	Incarnation uint64
	Class       string
	Width       uint32 // largest pack it accepts, in chains; 0 means any
}

// Acquire requests packs: the worker is granted leases until it holds Want. Number increases with each request of an
// incarnation; a request that does not increase it only returns the leases already held.
type Acquire struct {
	Worker      WorkerID
	Incarnation uint64
	Number      uint64
	Want        uint32
	// Slots is the number of packs the worker runs concurrently. Beyond that it gets only unleased packs of runs it
	// already works on, and time-slices them. 0 means no such restriction. Only earlier versions' logs have another value:
	// a leader proposes Acquire while a follower may be of 683cf81, which can't decode this field.
	Slots uint64
}

// Renew extends all leases of the given workers (a keep-alive).
type Renew struct{ Workers []WorkerID }

// Release returns leases before they expire, because the worker is draining or was told that its pack is a straggler.
type Release struct {
	Worker WorkerID
	Leases []Tenure
}

// Tenure identifies a lease.
type Tenure struct {
	Run   RunID
	Pack  uint32
	Epoch Epoch
}

// Drain stops granting leases to a worker and asks it to release those it holds.
type Drain struct{ Worker WorkerID }

// Commit adds durably stored blocks to the ledger. Each is accepted or rejected independently.
type Commit struct{ Entries []Entry }

// Entry is the ledger's record of a block. Its key is (Run, Pack, K); Epoch and Prev are fencing tokens.
type Entry struct {
	Tenure
	K      uint32 // block index, counted across warmup and sampling
	Prev   Digest // digest of block K−1, or Genesis for the first block
	Digest Digest // digest of the block's bytes; never zero
	// Decisions is the number of warmup decisions in force when the block was sampled: a third fencing token.
	Decisions uint32
	// Report is opaque input to the decision after this block. It is present exactly when Step.Barrier is set.
	Report []byte
}

// Decide records the decision after block K, based on the reports of all packs or of a quorum. Inputs is the digest of
// its inputs, as given in DecisionDue. The first decision after a block is final.
type Decide struct {
	Run     RunID
	K       uint32
	Inputs  Digest
	Payload []byte // opaque, for workers: a step size and a metric
	// Replan replaces the remaining warmup schedule with Rest, to end warmup early or repeat part of it. Warmup only.
	Replan bool
	Rest   []Step
	// Stop makes block K the last block. Sampling only.
	Stop bool
	// Excluded lists, in order, the packs left out because they have not committed block K. It is allowed only at an
	// open barrier that at least half of the packs have reached.
	Excluded []uint32
}

// Fail ends a run because one of its packs cannot continue, and records why.
type Fail struct {
	Tenure
	Reason string
}

// Compiled records how long a worker took to compile a run's program. The maximum is kept.
type Compiled struct {
	Run    RunID
	Millis uint32
}

// Move migrates a run that has no leases to another replay class, whose draws differ in their bits. It is used when no
// worker of the run's class remains, as after an upgrade.
type Move struct {
	Run      RunID
	Number   uint32 // number of earlier moves
	From, To string // replay classes
	// Least and Most are the minimum and maximum over chains of the number of post-warmup draws so far.
	Least, Most uint64
}

// Tick advances the logical clock to Total, the milliseconds since the leader of Term was elected. The first Tick of a
// term resets every lease to its full TTL, because a new leader cannot know which workers were alive.
type Tick struct {
	Term  uint64
	Total uint64
}

// Timed wraps a command with the time it was proposed, in the same form as Tick, so that run durations are measured
// more finely than the tick interval. Timed commands do not nest.
type Timed struct {
	Term    uint64
	Total   uint64
	Command Command
}

func (*Submit) kind() kind   { return kindSubmit }
func (*Stop) kind() kind     { return kindStop }
func (*Resume) kind() kind   { return kindResume }
func (*Extend) kind() kind   { return kindExtend }
func (*Register) kind() kind { return kindRegister }
func (*Acquire) kind() kind  { return kindAcquire }
func (*Renew) kind() kind    { return kindRenew }
func (*Compiled) kind() kind { return kindCompiled }
func (*Release) kind() kind  { return kindRelease }
func (*Drain) kind() kind    { return kindDrain }
func (*Commit) kind() kind   { return kindCommit }
func (*Decide) kind() kind   { return kindDecide }
func (*Fail) kind() kind     { return kindFail }
func (*Tick) kind() kind     { return kindTick }
func (*Timed) kind() kind    { return kindTimed }
func (*Move) kind() kind     { return kindMove }
func (*Remove) kind() kind   { return kindRemove }
func (*Cleared) kind() kind  { return kindCleared }
