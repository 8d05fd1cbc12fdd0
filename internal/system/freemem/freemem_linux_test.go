package freemem

import "testing"

func TestAvailable(t *testing.T) {
	n, ok := available([]byte("MemTotal:       24000000 kB\nMemFree:         100 kB\nMemAvailable:   12000000 kB\n"))
	if !ok || n != 12000000<<10 {
		t.Errorf("%d, %v", n, ok)
	}
	if _, ok := available([]byte("MemTotal: 1 kB\n")); ok {
		t.Error("memory without its line") // kernels before 3.14
	}
}
