package coordinator

import "fmt"

// Code is the outcome of a command, or of one block in a Commit. Only OK changes the state.
type Code uint8

// Result codes. The list is append-only.
const (
	OK         Code = iota
	Duplicate       // already applied; the earlier result stands
	Invalid         // can never be applied: it exceeds a limit or contradicts the run's spec
	NotFound        // the run, pack or worker is unknown
	StaleEpoch      // the lease is not held, or no longer: abandon the pack
	Gap             // the pack's previous block is not committed: send that first
	Forked          // the block or its inputs differ from the ledger: restart from the ledger's head
	Early           // a decision must be made first: wait for it
	Ended           // the run has ended, or ends before this block
)

func (c Code) String() string {
	names := [...]string{"ok", "duplicate", "invalid", "not found", "stale epoch", "gap", "forked", "early", "ended"}
	if int(c) < len(names) {
		return names[c]
	}
	return fmt.Sprintf("code %d", uint8(c))
}

// Result is the outcome of a command: the reply to its sender and the side effects to perform. Side effects may be lost
// or repeated; Machine.Due returns those that must not be lost.
type Result struct {
	Code    Code
	Reason  string  // human-readable explanation if Code is not OK
	Grants  []Grant // Acquire: all leases of the worker
	Blocks  []Code  // Commit: one for each block
	Actions []Action
}

// Grant describes a lease to its holder.
type Grant struct {
	Tenure
	K         uint32 // index of the next block
	Prev      Digest // digest of the previous block, whose final state the pack resumes from
	Millis    uint32 // lease TTL, counted from when the request was sent; a worker stops after ¾ of it
	Decisions uint32 // number of warmup decisions so far; the last one is in force
}

// Action is a side effect for the caller to perform. Only this package implements it.
type Action interface{ action() }

// LeaseGranted reports that a worker holds a new lease.
type LeaseGranted struct {
	Tenure
	Worker WorkerID
	Second bool // the pack is a straggler, and another worker also holds a lease on it
}

// LeaseEnded reports that a lease is no longer held.
type LeaseEnded struct {
	Tenure
	Worker WorkerID
	Why    LeaseEnd
}

// LeaseEnd is the reason a lease ended.
type LeaseEnd uint8

// Reasons for a lease to end.
const (
	Expired   LeaseEnd = iota // not renewed in time
	Released                  // returned by its worker
	Overtaken                 // the other lease on a straggler committed a block first
	RunEnded                  // the run is done, stopped or failed
	Replaced                  // a new process has registered under the worker's name
)

func (e LeaseEnd) String() string {
	return [...]string{"expired", "released", "overtaken", "run ended", "replaced"}[e]
}

// BlockCommitted reports that a block is in the ledger, so its message may be acknowledged.
type BlockCommitted struct {
	Run    RunID
	Pack   uint32
	K      uint32
	Digest Digest
}

// DecisionDue reports that all packs have committed block K, which is followed by a decision. The caller computes it
// from the reports in pack order (in warmup) or from the draws up to K (in sampling) and proposes Decide. Excluded is
// empty when DecisionDue is emitted as an action.
type DecisionDue struct {
	Run      RunID
	K        uint32
	Inputs   Digest
	Warmup   bool
	Excluded []uint32 // stragglers that a decision made now would leave out
}

// Decided reports that the decision after block K has been made, so packs may continue.
type Decided struct {
	Run     RunID
	K       uint32
	Payload []byte
}

// RunChanged reports a change in a run's status or target number of draws.
type RunChanged struct {
	Run    RunID
	Status Status
	Draws  uint64 // target per chain
	Reason string
}

// DrainAsked reports that a worker should release its leases.
type DrainAsked struct{ Worker WorkerID }

func (LeaseGranted) action()   {}
func (LeaseEnded) action()     {}
func (BlockCommitted) action() {}
func (DecisionDue) action()    {}
func (Decided) action()        {}
func (RunChanged) action()     {}
func (DrainAsked) action()     {}
