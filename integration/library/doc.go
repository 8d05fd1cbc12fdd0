// Package library tests the root package as its users call it, and that it gives the same results as the commands.
package library
