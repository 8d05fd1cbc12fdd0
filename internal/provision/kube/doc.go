// Package kube is a minimal in-cluster client for the Kubernetes API. It authenticates with the pod's service account.
package kube
