//go:build !unix && !windows

package provision

import (
	"errors"
	"os"
	"syscall"
)

// Clusters are not supported on systems where processes cannot be identified.

func detached() *syscall.SysProcAttr { return nil }

func lock(*os.File) error { return errors.ErrUnsupported }

func startTime(int) string { return "" }

type tether struct{}

func newTether(*os.Process) (*tether, error) { return nil, errors.ErrUnsupported }

func (*tether) kill() {}

func (*tether) release() {}
