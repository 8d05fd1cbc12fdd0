// Package kube asks the Kubernetes cluster in which a process runs, with the rights of the process's pod.
package kube
