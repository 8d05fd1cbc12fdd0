package probe

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

// minCapability is the lowest compute capability that the plugin's ptxas, from CUDA 13, compiles for: Turing.
const minCapability = 7.5

// listGPUs returns a line "NAME, CAPABILITY" for each NVIDIA GPU, or "" if the driver does not answer.
func listGPUs(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	out, _ := exec.CommandContext(ctx, "nvidia-smi", "--query-gpu=name,compute_cap", "--format=csv,noheader").Output()
	return string(out)
}

// checkGPUs names the GPUs in a list that are too old. The engine does not work if all are.
func (r *Report) checkGPUs(list string) {
	var old []string
	supported := false
	for line := range strings.Lines(list) {
		name, text, _ := strings.Cut(strings.TrimSpace(line), ", ")
		capability, err := strconv.ParseFloat(text, 64)
		if err != nil || capability >= minCapability {
			supported = true
		} else if gpu := fmt.Sprintf("%s (compute capability %s)", name, text); !slices.Contains(old, gpu) {
			old = append(old, gpu)
		}
	}
	if len(old) == 0 {
		return
	}
	problem := "unsupported GPU: " + strings.Join(old, ", ")
	need := fmt.Sprintf("CUDA 13 needs compute capability %v or later, as in a T4, A100 or H100", minCapability)
	if supported {
		r.Advice = strings.TrimPrefix(r.Advice+"; "+problem+": "+need+"; CUDA_VISIBLE_DEVICES selects the others", "; ")
		return
	}
	r.Works, r.Problem, r.Advice = false, problem, need
}
