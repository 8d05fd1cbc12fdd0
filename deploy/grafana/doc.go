// Package grafana holds a Grafana dashboard and Prometheus alert rules for the metrics of coordinators and workers.
//
// This package is part of drey's implementation, and not meant for users.
package grafana
