// Package k8s holds the Kubernetes manifests that the Helm chart renders, for installations without Helm.
//
// This package is part of drey's implementation, and not meant for users.
package k8s
