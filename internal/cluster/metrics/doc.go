// Package metrics makes a daemon observable: Prometheus metrics, Kubernetes liveness and readiness probes, and pprof
// profiles.
//
// Metrics are collected by middleware around the messages that a daemon exchanges (Metrics.Transport) and the lines
// that it logs (Metrics.Handler), so the code that samples and schedules knows nothing about them.
package metrics
