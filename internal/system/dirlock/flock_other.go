//go:build !(darwin || dragonfly || freebsd || linux || netbsd || openbsd || windows)

package dirlock

import "os"

// tryLock always succeeds: these systems have no lock that ends with its process, and a stale one would be worse.
func tryLock(*os.File) (bool, error) { return true, nil }

// closeLocked closes a file, which releases its lock.
func closeLocked(f *os.File) error { return f.Close() }
