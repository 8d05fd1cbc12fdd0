// Package library tests that the methods of drey.Posterior give the same results as the commands.
package library
