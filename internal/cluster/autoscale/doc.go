// Package autoscale has as many workers on Kubernetes as there is work for.
package autoscale
