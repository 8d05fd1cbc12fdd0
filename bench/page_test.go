package bench_test

import (
	"os/exec"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
)

// TestPage checks that the tables of docs/benchmarks.md and README.md are those of records.jsonl.
func TestPage(t *testing.T) {
	if exec.Command("python3", "-c", "import sys; sys.exit(sys.version_info < (3, 13))").Run() != nil {
		require.Skip(t, "python", "no python3 of version 3.13 or later")
	}
	cmd := exec.Command("python3", "-B", "-m", "unittest", "bench.runner.tests.test_page", "bench.runner.tests.test_critical_path")
	cmd.Dir = ".."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
