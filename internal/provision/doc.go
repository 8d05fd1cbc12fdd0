// Package provision creates and removes the clusters of drey up: on this machine (up.go), on hosts reached by ssh
// (hosts.go), as Slurm array jobs (slurm.go), or on Kubernetes (kubernetes.go). Each operation is idempotent: it
// compares the desired state with what is running and changes only the difference. A cluster's processes, addresses,
// credentials and draws are recorded in a state directory (home.go), which login nodes may share
// (othermachine.go).
package provision
