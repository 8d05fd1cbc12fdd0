//go:build !linux && !darwin && !windows

package freemem

func free() (int64, bool) { return 0, false }

func total() int64 { return 0 }
