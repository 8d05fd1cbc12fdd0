// Package daemon assembles a cluster's long-running processes from their components. A coordinator is a Raft replica, a
// shell, a sink, an embedded NATS server and the dashboard (coordinator.go); a worker is an engine and a connection
// (worker.go).
package daemon
