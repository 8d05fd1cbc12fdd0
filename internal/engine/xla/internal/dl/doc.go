// Package dl loads shared libraries of C and calls their functions, also from programs that were built without cgo.
//
// With cgo, calls go through the Go runtime as cgo's do. Without it a program has no libc, and on Linux this package brings the machine's glibc into
// the process when the first library is opened: until then the program is a static one, which runs on machines without glibc too.
package dl
