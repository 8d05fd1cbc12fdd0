//go:build !unix && !windows

package provision

import (
	"errors"
	"os"
	"syscall"
)

// There are no clusters where processes can't be told apart.

func apart() *syscall.SysProcAttr { return nil }

func lock(*os.File) error { return errors.ErrUnsupported }

func began(int) string { return "" }
