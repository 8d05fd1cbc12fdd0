package heap

import (
	"os"
	"runtime/debug"
	"strings"
	"testing"
)

func TestPrepareMarksHugePagesAndKeepsGOGC(t *testing.T) {
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil {
		t.Skip("skipped: the kernel has no transparent huge pages")
	}
	t.Setenv("GOGC", "150")
	before := debug.SetGCPercent(150)
	Prepare()
	if got := debug.SetGCPercent(before); got != 150 {
		t.Errorf("GOGC is %d, want 150", got)
	}
	if maps, err := os.ReadFile("/proc/self/smaps"); err != nil || !strings.Contains(string(maps), " hg") {
		t.Errorf("no mapping is marked for huge pages: %v", err)
	}
}
