package probe

import (
	"strings"
	"testing"
)

func TestCheckGPUs(t *testing.T) {
	const v100, named = "Tesla V100-SXM2-16GB, 7.0\n", "unsupported GPU: Tesla V100-SXM2-16GB (compute capability 7.0)"
	for list, want := range map[string]struct{ problem, advice string }{
		"":                            {},
		"Tesla T4, 7.5\n":             {},
		"NVIDIA B200, 10.0\n":         {},
		"NVIDIA-SMI has failed\n":     {},
		v100 + v100:                   {named, "7.5 or later"},
		v100 + "NVIDIA A100, 8.0\r\n": {"", named},
	} {
		r := Report{Works: true}
		r.checkGPUs(list)
		if r.Problem != want.problem || r.Works != (want.problem == "") || !strings.Contains(r.Advice, want.advice) || want.advice == "" && r.Advice != "" {
			t.Errorf("%q: %+v, want %+v", list, r, want)
		}
	}
}

func TestOutdated(t *testing.T) {
	for wheel, want := range map[string]bool{
		"jax-cuda13-pjrt 0.12.0.1": true, "jax-cuda12-pjrt 0.11.2": true, "jax-cuda13-pjrt 0.12.2": false, "xla-cpu-pjrt 0.0.1": false, "": false,
	} {
		if advice := outdated(wheel); (advice != "") != want {
			t.Errorf("%q: the advice is %q", wheel, advice)
		}
	}
}
