// Package worker leases packs of chains from the coordinator, samples them and publishes the draws. It runs on each
// machine of a cluster, and on the threads of a local run.
//
// A worker holds one lease per pack for as long as it keeps renewing it (acquire.go, renew.go). It samples each pack in
// blocks, each starting from the final state of the previous one (sampler.go), and publishes them (sender.go); by
// default at most four blocks per pack are uncommitted. Packs share the worker's cores by weighted fair queuing
// (scheduler.go). Workers can also share passes over rows and each other's tasks (host.go, package peers), and compute pure
// jobs such as the fit of a transport map (job.go). A worker whose storage, disk or memory fails hands its work over
// (troubles.go).
//
// One run cannot take a worker down. Its memory is accounted for before it is allocated (memory.go, footprint.go), its
// packs are split to fit in a device (devicememory.go), and its programs are interrupted when its leases end or a loop
// in them does not (interrupt.go).
//
// A worker makes no decisions: the ledger determines which blocks count, and the coordinator determines how warmup
// proceeds and whether a lease is valid. A block is a pure function of its run, pack and index. A worker can therefore
// be killed at any point, or keep running long after its leases were reassigned, with no effect other than duplicated
// work.
//
// A lease ends when the coordinator revokes it (by a notification or in reply to a renewal), when it expires locally
// after three quarters of its TTL without a renewal (lease.go), when the ledger has a block that differs from the
// worker's, when the worker drains (drain.go), or when the pack fails, which ends the run.
package worker
