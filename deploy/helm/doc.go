// Package helm holds the Helm chart of a cluster, and renders it for tests.
//
// This package is part of drey's implementation, and not meant for users.
package helm
