//go:build unix

package cli

import "golang.org/x/sys/unix"

// outputClosed reports whether standard output or standard error is a pipe without a reader. SIGPIPE alone does not say
// so, because closed network connections raise it too.
func outputClosed() bool {
	fds := []unix.PollFd{{Fd: 1}, {Fd: 2}}
	if _, err := unix.Poll(fds, 0); err != nil {
		return false
	}
	return (fds[0].Revents|fds[1].Revents)&unix.POLLERR != 0
}
