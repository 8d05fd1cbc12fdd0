//go:build !unix

package cli

// outputClosed is always false on systems without SIGPIPE.
func outputClosed() bool { return false }
