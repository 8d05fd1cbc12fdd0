// Package golang is the front end for models written in Go. It creates a model's module (drey init), builds the package
// with the go command and starts the resulting program.
//
// A model is normally built as a tracer: a small program that only traces the model and sends the traced graph to drey
// through a pipe (package tracer). That links much faster than a standalone program, which contains the whole sampler and
// is built only if the package uses more of drey than the modelling language, or another version of it.
package golang
