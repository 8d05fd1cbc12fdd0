package provision

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// gpuVariable names the GPUs that a process sees. XLA uses the first one alone.
const gpuVariable = "CUDA_VISIBLE_DEVICES"

// visibleGPUs returns the machine's NVIDIA GPUs, by their numbers or as gpuVariable names them.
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

// gpuMemory is the part of a GPU's memory that its workers take together, which is what one takes by itself.
const gpuMemory = 0.75

// gpuShare returns what the i-th of n workers is told so that they share the GPUs: the GPU that it has, and the part of its memory where there are others.
func gpuShare(engine string, i, n int, gpus []string) (flags, env []string) {
	if engine != "xla" && engine != "xla:cuda" || len(gpus) == 0 || n == 1 {
		return nil, nil
	}
	mine := i % len(gpus)
	if with := (n - mine + len(gpus) - 1) / len(gpus); with > 1 {
		flags = []string{"--gpu-memory", fmt.Sprintf("%.3g", gpuMemory/float64(with))}
	}
	return flags, []string{gpuVariable + "=" + gpus[mine]}
}
