//go:build !unix

package cmdstan

import "errors"

// forwardToHost never forwards: a host inherits its socket from its parent process, which requires Unix.
func (*run) forwardToHost([]string) (bool, error) { return false, nil }

func (*invocation) host(string) error { return errors.ErrUnsupported }
