// Package autoscale scales worker Deployments on Kubernetes to match the pending work. Like the Horizontal Pod
// Autoscaler, it is a control loop that scales up at once and scales down only after a stabilisation window.
package autoscale
