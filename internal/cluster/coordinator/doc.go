// Package coordinator implements the cluster's replicated state machine (Schneider 1990). Machine.Apply takes a command
// and returns a reply and a list of side effects, which package shell performs. Package replica replicates the log with
// Raft; on a single machine it is a write-ahead log (journal.go).
//
// Only decisions are replicated: which runs exist (run.go), which worker holds which pack of chains (lease.go), which
// blocks of draws are committed (ledger.go), and the results of adaptation and of the stop rule (decision.go).
// Everything else can be recomputed from these and from the store. Apply is deterministic: it reads no clock, draws no
// random numbers and does no floating-point arithmetic. Time enters through Tick and Timed, and adaptation results
// enter as opaque bytes.
//
// A lease (Gray & Cheriton 1989) is a worker's right to sample a pack for a limited time. It expires unless it is
// renewed (expiry.go). Its epoch is a fencing token: the ledger rejects blocks from a lease that is no longer held. The
// leader assigns packs by weighted fair sharing (scheduler.go), subject to per-user quotas (quota.go), under
// which packs take turns (turns.go). A pack that stops making progress, a straggler, may get a second lease; the first
// holder to commit a block keeps it.
//
// Commands may be duplicated, reordered or lost, so every command is idempotent:
//
//	Submit               names its run
//	Stop, Resume, Extend carry an ID that the run remembers
//	Register             carries an incarnation, which increases with each process that uses the name
//	Drain                names a worker, and holds until a new process takes the name
//	Acquire, Assign      carry a sequence number; an old one is answered but grants nothing
//	Renew, Tick, Timed   only move time forward
//	Compiled, Fetched    only increase a number
//	Move                 carries the number of earlier moves
//	Remove, Cleared      name a run, whose name is never reused
//	Release, Fail        name a lease by its epoch, which is unique within the pack
//	Commit               keys blocks by (run, pack, k); the first digest is final
//	Decide               names the block it follows; the first decision is final
package coordinator
