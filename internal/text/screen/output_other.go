//go:build !windows

package screen

import (
	"os"
	"syscall"
)

var brokenPipe = []error{syscall.EPIPE}

func enableEscapes(*os.File) bool { return true }
