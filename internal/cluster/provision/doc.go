// Package provision keeps the clusters that drey up makes on this machine: their processes, addresses, credentials and draws.
package provision
