//go:build !amd64

package native

// Vectors returns the functions that use vectors, nil if this processor has none of those that they are written for.
func Vectors() *Kernels { return nil }
