package daemon

import (
	"strings"
	"testing"
)

func TestDeviceName(t *testing.T) {
	name := func(text string) string { // a host and its variables
		host, _, _ := strings.Cut(text, " ")
		return deviceName(host, func(variable string) string {
			_, rest, _ := strings.Cut(text, variable+"=")
			value, _, _ := strings.Cut(rest, " ")
			return value
		})
	}
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"a CUDA_VISIBLE_DEVICES=0", "a CUDA_VISIBLE_DEVICES=0", true},
		{"a CUDA_VISIBLE_DEVICES=0", "a CUDA_VISIBLE_DEVICES=1", false},
		{"a CUDA_VISIBLE_DEVICES=0", "b CUDA_VISIBLE_DEVICES=0", false},
		{"a SLURM_JOB_GPUS=2 CUDA_VISIBLE_DEVICES=0", "a SLURM_JOB_GPUS=3 CUDA_VISIBLE_DEVICES=0", false},
		{"pod-1 NVIDIA_VISIBLE_DEVICES=all", "pod-2 NVIDIA_VISIBLE_DEVICES=all", false},
		{"pod-1 NVIDIA_VISIBLE_DEVICES=GPU-8932f937", "pod-2 NVIDIA_VISIBLE_DEVICES=GPU-8932f937", true},
	} {
		if (name(c.a) == name(c.b)) != c.same {
			t.Errorf("%q and %q: the same devices is %t", name(c.a), name(c.b), c.same)
		}
	}
}
