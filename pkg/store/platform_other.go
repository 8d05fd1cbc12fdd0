//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd || windows)

package store

import (
	"errors"
	"os"
	"syscall"
)

// tryLock always succeeds: these systems have no lock that ends with its process, and a stale one would be worse.
func tryLock(*os.File) (bool, error) { return true, nil }

// closeLocked closes a file, which releases its lock.
func closeLocked(f *os.File) error { return f.Close() }

// mapFile returns the content of the file, read whole.
func mapFile(path string) ([]byte, func(), error) {
	b, err := os.ReadFile(path)
	return b, func() {}, err
}

func syncDir(string) error { return nil }

func isDiskFull(err error) bool { return errors.Is(err, syscall.ENOSPC) }

func isBusy(error) bool { return false }
