package provision

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/execute/engines"
)

// gpuVariable lists the GPUs visible to a process. A worker uses them all.
const gpuVariable = "CUDA_VISIBLE_DEVICES"

// visibleGPUs returns the machine's NVIDIA GPUs, by index or as listed in gpuVariable.
func visibleGPUs() []string {
	if named, ok := os.LookupEnv(gpuVariable); ok {
		return strings.FieldsFunc(named, func(r rune) bool { return r == ',' || r == ' ' })
	}
	found, _ := filepath.Glob("/dev/nvidia[0-9]*")
	var out []string
	for i := range found {
		out = append(out, fmt.Sprint(i))
	}
	return out
}

// gpuMemory is the fraction of a GPU's memory that its workers share, equal to what a single worker takes.
const gpuMemory = 0.75

// gpuShare returns the flags and environment that assign worker i of n its GPUs and, if it shares one, a fraction of
// its memory.
func gpuShare(engine string, i, n int, gpus []string) (flags, env []string) {
	if !slices.Contains(engines.Named(engine).Platforms, "cuda") || len(gpus) == 0 || n == 1 {
		return nil, nil
	}
	mine := i % len(gpus)
	if with := (n - mine + len(gpus) - 1) / len(gpus); with > 1 {
		flags = []string{"--gpu-memory", fmt.Sprintf("%.3g", gpuMemory/float64(with))}
	}
	own := []string{gpus[mine]}
	for k := i + n; k < len(gpus); k += n {
		own = append(own, gpus[k])
	}
	return flags, []string{gpuVariable + "=" + strings.Join(own, ",")}
}
