package provision

import (
	"fmt"
	"slices"
	"testing"
)

// TestGPUShare: workers spread over the GPUs, and those on the same one share its memory.
func TestGPUShare(t *testing.T) {
	for _, c := range []struct {
		engine string
		n      int
		gpus   []string
		want   []string
	}{
		{"wasm", 2, []string{"0"}, []string{"[] []", "[] []"}},
		{"xla:cuda", 1, []string{"0", "1"}, []string{"[] []"}},
		{"xla:cuda", 2, nil, []string{"[] []", "[] []"}},
		{"xla:cuda", 2, []string{"4", "7"}, []string{"[] [CUDA_VISIBLE_DEVICES=4]", "[] [CUDA_VISIBLE_DEVICES=7]"}},
		{"xla:cuda", 2, []string{"0", "1", "2"}, []string{"[] [CUDA_VISIBLE_DEVICES=0,2]", "[] [CUDA_VISIBLE_DEVICES=1]"}},
		{"xla", 3, []string{"0", "1"}, []string{
			"[--gpu-memory 0.375] [CUDA_VISIBLE_DEVICES=0]", "[] [CUDA_VISIBLE_DEVICES=1]", "[--gpu-memory 0.375] [CUDA_VISIBLE_DEVICES=0]",
		}},
	} {
		var got []string
		for i := range c.n {
			flags, env := gpuShare(c.engine, i, c.n, c.gpus)
			got = append(got, fmt.Sprint(flags, env))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%d workers on %s with the GPUs %v: %q, want %q", c.n, c.engine, c.gpus, got, c.want)
		}
	}
	t.Setenv(gpuVariable, "2, 3")
	if got := visibleGPUs(); !slices.Equal(got, []string{"2", "3"}) {
		t.Errorf("GPUs %q, want 2 and 3", got)
	}
}
