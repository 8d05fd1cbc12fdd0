package freemem

import (
	"math"
	"os"
	"syscall"
	"testing"
)

func TestAvailable(t *testing.T) {
	n, ok := available([]byte("MemTotal:       24000000 kB\nMemFree:         100 kB\nMemAvailable:   12000000 kB\n"))
	if !ok || n != 12000000<<10 {
		t.Errorf("%d, %v", n, ok)
	}
	if _, ok := available([]byte("MemTotal: 1 kB\n")); ok {
		t.Error("memory without its line") // kernels before 3.14
	}
}

// TestAddressSpace lowers the process's limit, as ulimit -v does, to 8 GB above what it has mapped.
func TestAddressSpace(t *testing.T) {
	var old syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_AS, &old); err != nil || old.Cur < math.MaxInt64 {
		t.Skip("skipped: the address space is limited already")
	}
	status, _ := os.ReadFile("/proc/self/status")
	used, _ := kilobytes(status, "VmSize:")
	if err := syscall.Setrlimit(syscall.RLIMIT_AS, &syscall.Rlimit{Cur: uint64(used + 8<<30), Max: old.Max}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Setrlimit(syscall.RLIMIT_AS, &old) }() // a soft limit can always be raised again
	if got := addressSpace(); got < 7<<30 || got > 9<<30 {
		t.Errorf("%d bytes are free, want about %d", got, int64(8<<30))
	}
}

// TestTotalHeedsUlimit: a worker that took the machine's memory for its own would die at the limit.
func TestTotalHeedsUlimit(t *testing.T) {
	var old syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_DATA, &old); err != nil {
		t.Fatal(err)
	}
	want := Total() - 4096
	if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: uint64(want), Max: old.Max}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Setrlimit(syscall.RLIMIT_DATA, &old) }() // a soft limit can always be raised again
	if got := Total(); got != want {
		t.Errorf("%d bytes, want %d", got, want)
	}
}
