// Package convert writes a Stan program as a model in Go, for people to read and to go on with.
//
// Priors and observations become sites. A loop becomes arithmetic on all rows where that is the same, else a tensor.For, else a loop of Go. A condition on data
// or parameters becomes a tensor.Select. What has no such form is an error with its line, so that what is written is the same model.
package convert
