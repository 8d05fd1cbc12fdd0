//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd || windows)

package store

import (
	"errors"
	"os"
	"syscall"
)

// mapFile returns the content of the file, read whole.
func mapFile(path string) ([]byte, func(), error) {
	b, err := os.ReadFile(path)
	return b, func() {}, err
}

func syncDir(string) error { return nil }

func isDiskFull(err error) bool { return errors.Is(err, syscall.ENOSPC) }

func isBusy(error) bool { return false }
