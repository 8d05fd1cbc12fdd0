// Package shell is the server around the coordinator's state machine, the imperative shell of a functional core. It
// receives requests from the transport, proposes them as commands, and performs the resulting actions: it grants
// leases, notifies workers, computes decisions and finishes runs.
//
// Only the leader's shell is active; followers wait. A side effect may be lost in a crash or performed twice. Nothing
// therefore depends on a notification or a broadcast, and a new leader starts from Machine.Due, which lists the actions
// that must not be lost.
//
// A leaderTerm lasts for one term of leadership. It routes requests and actions to four services, each with its own
// state: leaseService, decisionService (with reportBuffer), storageService and statusService. They share the caches of
// runs (catalog), workers (registry) and temporary objects (tempObjects), and a proposer, which is the only way to
// change the state machine. Package requests has a fifth service, for the runs that a worker plans.
//
// Time comes from the process's monotonic clock and reaches the state machine as ticks. Tests run in the virtual time
// of testing/synctest.
package shell
