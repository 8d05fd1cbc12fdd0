// Package golang builds the Go package of a model for drey, and starts the program.
package golang
