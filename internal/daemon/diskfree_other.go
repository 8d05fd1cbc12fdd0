//go:build !linux && !darwin

package daemon

// freeDiskBytes returns 0, meaning unknown.
func freeDiskBytes(string) uint64 { return 0 }
