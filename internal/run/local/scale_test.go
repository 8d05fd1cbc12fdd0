package local_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
)

const (
	scaleChild = "DREY_RUNNER_TEST_SCALE"
	scaleMB    = 300 // less than a fifth of the 2 GB that 10,000 chains may take
)

// TestMemoryOfManyChains: 2,000 chains × 200 draws of eight schools, written, read and summarised, in a process of their own.
func TestMemoryOfManyChains(t *testing.T) {
	if dir := os.Getenv(scaleChild); dir != "" {
		manyChains(t, dir)
		return
	}
	if testing.Short() { // memory use differs under the race detector
		t.Skip("skipped: samples thousands of chains, which -short leaves out")
	}
	if _, err := os.Stat("/proc/self/status"); err != nil {
		require.Skip(t, "linux", "no /proc/self/status tells what a process has taken")
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestMemoryOfManyChains$")
	cmd.Env = append(os.Environ(), "GOGC=100", scaleChild+"="+filepath.Join(t.TempDir(), "run"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	_, figure, _ := strings.Cut(string(out), "VmHWM:")
	var kib int
	if _, err := fmt.Sscan(figure, &kib); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%d MB", kib>>10)
	if kib>>10 > scaleMB {
		t.Errorf("%d MB, want at most %d", kib>>10, scaleMB)
	}
}

// manyChains runs and summarises the chains, and prints the process's peak memory.
func manyChains(t *testing.T, dir string) {
	cfg := localtest.Config(1)
	cfg.Dir, cfg.Chains, cfg.Warmup, cfg.Draws, cfg.Kernel = dir, 2000, 50, 200, "nuts"
	r, err := local.Run(context.Background(), cfg, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	s, err := results.Summarise(r.Draws, 0.9)
	if err != nil {
		t.Fatal(err)
	}
	if s.Draws != cfg.Draws || len(s.Parameters) != 10 || !(s.MinESS() > 1000) {
		t.Fatalf("%d draws of %d parameters, ESS %v", s.Draws, len(s.Parameters), s.MinESS())
	}
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(status)) {
		if strings.HasPrefix(line, "VmHWM:") {
			fmt.Print(line)
		}
	}
}
