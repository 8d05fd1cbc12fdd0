//go:build !linux

package worker

// inLargePages does nothing where drey knows no way to ask for them.
func inLargePages([]byte) {}
